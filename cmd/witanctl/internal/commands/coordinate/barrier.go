package coordinate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// participant has the flags of barrier.
type participant struct {
	app      *cli.App
	command  child.Command
	ttl      cli.TTL
	wait     time.Duration
	name     string
	expected []string
}

func barrierCommand(app *cli.App) *cobra.Command {
	p := &participant{app: app, ttl: cli.TTL{Duration: recipe.DefaultTTL}}
	cmd := &cobra.Command{
		Use:   "barrier NAME COUNT [-- COMMAND [ARG...]]",
		Short: "Wait until a number of participants have arrived",
		Long: `Wait until COUNT participants are waiting at /barriers/NAME. Then run the command,
if you gave one, and exit with its status. The barrier closes again after it has
released the participants, so you can reuse NAME for the next round.

If --wait elapses first, witanctl exits with status 75 and lists the participants
that have arrived. With --expect, it also lists those that are missing.`,
		Example: `  witanctl barrier loaded 3 -- ./benchmark.sh
  witanctl barrier release-42 3 --name web1 --expect web1,web2,web3 --wait 5m`,
		Args: nameAnd(1, 1),
		RunE: p.run,
	}
	p.command.Bind(cmd)
	cmd.Flags().Var(&p.ttl, "ttl", "time after which a dead participant no longer counts")
	cmd.Flags().DurationVar(&p.wait, "wait", 0, "give up after this time and exit with status 75; 0 checks once (default: no limit)")
	cmd.Flags().StringVar(&p.name, "name", "", "this participant's `name`; those with the same name count as one (default: HOST/PID, or HOST with --expect)")
	cmd.Flags().StringSliceVar(&p.expected, "expect", nil, "count only participants with these `names`, separated by commas")
	return cmd
}

func (p *participant) run(cmd *cobra.Command, args []string) error {
	ctx := cmd.Context()
	var count countFlag
	if err := count.Set(args[1]); err != nil {
		return cli.Usagef("the count is %q: %s", args[1], err)
	}
	c, err := p.app.RetryingClient(ctx)
	if err != nil {
		return err
	}
	b := recipe.CyclicBarrier{Client: c, Dir: cli.Directory("/barriers", args[0]), Count: int(count), TTL: p.ttl.Duration, Name: p.ownName()}
	for _, name := range p.expected {
		b.Expected = append(b.Expected, strings.TrimSpace(name))
	}
	if err := p.pass(ctx, b, cmd.Flags().Changed("wait")); err != nil || !p.command.Given() {
		return err
	}
	process, err := p.command.Start(p.app, p.app.Stdin, os.Environ(), nil)
	if err != nil {
		return err
	}
	select {
	case <-process.Done():
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		process.Stop(p.command.KillTimeout)
	}
	process.Leave(p.command.KillTimeout) // no lease ends, so its background processes may stay
	return process.Wait()
}

func (p *participant) ownName() string {
	if name := strings.TrimSpace(p.name); name != "" {
		return name
	}
	host, _ := os.Hostname()
	if len(p.expected) > 0 {
		return host
	}
	return fmt.Sprintf("%s/%d", host, os.Getpid())
}

// pass waits at the barrier, if limited is set only for --wait.
func (p *participant) pass(ctx context.Context, b recipe.CyclicBarrier, limited bool) error {
	var deadline time.Time
	if limited {
		deadline = time.Now().Add(p.wait)
	}
	_, err := child.Suspendable(ctx, func(ctx context.Context) (none struct{}, _ error) {
		if limited && p.app.TotalTimeout > 0 { // a cluster that does not respond ends the wait too
			bounded, cancel := context.WithTimeout(ctx, max(time.Until(deadline), 0)+p.app.TotalTimeout)
			defer cancel()
			return none, b.WaitUntil(bounded, deadline)
		}
		return none, b.WaitUntil(ctx, deadline)
	})
	if e, ok := errors.AsType[*recipe.IncompleteError](err); ok {
		return cli.Failf(exitNotAcquired, "%w %s after %s%s%s%s", e, cli.Printable(b.Dir), p.wait,
			nameList("here", e.Present), nameList("came and left", e.Left), nameList("missing", e.Missing))
	}
	return err
}

// nameList returns a clause such as "; here: a, b", or "" without names.
func nameList(label string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	names = slices.Clone(names)
	for i, name := range names {
		names[i] = cli.Printable(name)
	}
	return "; " + label + ": " + strings.Join(names, ", ")
}
