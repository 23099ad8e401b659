package coordinate

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func lockCommand(app *cli.App) *cobra.Command {
	h := &holder{app: app}
	limit := countFlag(1)
	cmd := &cobra.Command{
		Use:   "lock NAME [-- COMMAND [ARG...]]",
		Short: "Hold a lock while a command runs",
		Long: `Acquire the lock /locks/NAME, waiting if necessary. Then run the command, release
the lock, and exit with the command's status. Without a command, print the fencing
token and hold the lock until interrupted. If NAME begins with a slash, it is used
as the full path of the lock's directory.

The command receives the fencing token in WITAN_FENCING_TOKEN. This number
increases with each new holder. If the lock is lost, witanctl stops the command
and exits with status 76.

With --limit N, the lock is a semaphore: up to N clients hold it at the same time,
in order of arrival. If the holders specify different limits, the lowest one
applies.

` + cooldownHelp,
		Example: `  witanctl lock migration -- ./migrate.sh
  witanctl lock --cooldown 12h nightly -- ./report.sh
  witanctl lock --limit 2 restart -- systemctl restart web`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return errors.New("too many arguments; put -- before the command, or add --api 3 for v3's lock")
			}
			return nameAnd(0, 0)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			defer otherapi.Meanwhile(cmd.Context(), app, otherapi.Lock(args[0]))()
			return h.lock(cmd, cli.Directory(cli.LocksDir, args[0]), describeProcess(), int(limit))
		},
	}
	h.bind(cmd, recipe.DefaultTTL)
	h.bindCooldown(cmd)
	cmd.Flags().Var(&limit, "limit", "maximum number of clients that may hold the lock at the same time")
	return cmd
}

// lock holds a lock, or the leadership of an election, which has the same keys.
func (h *holder) lock(cmd *cobra.Command, dir, value string, limit int) error {
	ctx := cmd.Context()
	c, err := connect(cmd, h, h.app.RetryingClient)
	if err != nil {
		return err
	}
	h.cooldown.keys = kvclient.V2(c)
	h.cooldown.key = v2MarkKey(dir)
	lock := recipe.Semaphore{Client: c, Dir: dir, Limit: limit, TTL: h.ttl.Duration, Value: value}
	lease, err := acquire(cmd, h, lock.Acquire, lock.TryAcquire)
	if err != nil {
		return err
	}
	defer h.release(ctx, lease)
	if h.command.Given() {
		return h.run(ctx, lease, h.app.Stdin)
	}
	if err := h.app.Result(map[string]any{"key": lease.Key(), "token": lease.Token()}, "%d", lease.Token()); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
	case <-lease.Context().Done():
	}
	return lost(lease.Err())
}

func electCommand(app *cli.App) *cobra.Command {
	h := &holder{app: app, awaitsMembers: true}
	var watch bool
	cmd := &cobra.Command{
		Use:   "elect NAME [VALUE [-- COMMAND [ARG...]]]",
		Short: "Become the leader of an election, or show the leader",
		Long: `With a VALUE, such as an address, wait to become the leader of /elections/NAME,
and then behave like "witanctl lock". Without a VALUE, print the current leader's
value.`,
		Example: `  witanctl elect scheduler 10.0.0.5:8080 -- ./scheduler
  witanctl elect scheduler --watch`,
		Args: nameAnd(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, hasValue := cli.Directory(cli.ElectionsDir, args[0]), len(args)-len(h.command.Argv) == 2
			election := otherapi.Election(args[0], !hasValue)
			if hasValue || watch {
				defer otherapi.Meanwhile(cmd.Context(), app, election)()
			}
			switch {
			case hasValue && watch:
				return cli.Usagef("--watch only observes; leave out the value")
			case hasValue:
				return h.lock(cmd, dir, args[1], 1)
			case h.command.Given():
				return cli.Usagef("a candidate needs a value: elect NAME VALUE -- COMMAND")
			}
			err := showLeader(cmd.Context(), app, dir, watch)
			if !watch {
				otherapi.AfterRead(cmd.Context(), app, err == nil, election)
			}
			return err
		},
	}
	h.bind(cmd, recipe.DefaultTTL)
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "print each new leader, and an empty line when there is none")
	return cmd
}

func showLeader(ctx context.Context, app *cli.App, dir string, watch bool) error {
	show := func(l recipe.Leader) error { return app.Result(l, "%s", cli.Printable(l.Value)) }
	if watch {
		return printEach(ctx, app, show, func(c *client.Client) iter.Seq2[recipe.Leader, error] {
			return recipe.Election{Client: c, Dir: dir}.Observe(ctx)
		})
	}
	return app.Do(ctx, func(ctx context.Context, c *client.Client) error {
		leader, err := recipe.Election{Client: c, Dir: dir}.Leader(ctx)
		if err != nil {
			return err
		}
		if leader.Token == 0 {
			return fmt.Errorf("%s has no leader; --watch waits for one", dir)
		}
		return show(leader)
	})
}
