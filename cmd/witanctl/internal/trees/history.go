package trees

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

func historyCommand(app *cli.App) *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:               "history KEY",
		Short:             "List the retained versions of a key",
		Long:              "List the retained versions of a key, newest first: index, time, user, action and value.",
		Example:           "  witanctl history /app/db/host\n  witanctl history --limit 1 -o json /app/db/host",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withClient(app, func(ctx context.Context, c *client.Client, args []string) error {
			table, shown := app.Table("INDEX", "TIME", "USER", "ACTION", "VALUE"), 0
			for e, err := range c.History(ctx, args[0]) {
				if err == nil && app.JSON() {
					err = app.PrintJSON(e)
				} else if err == nil {
					table.Row(e.Node.ModifiedIndex, formatTime(e.Time), cli.Printable(cmp.Or(e.User, "-")), e.Action, app.Preview(e.Node.Value))
				}
				if err != nil {
					return err
				}
				if shown++; shown == limit {
					break
				}
			}
			if shown == 0 {
				app.Warnf("The history has no change of %s.", client.CleanKey(args[0]))
			}
			return table.Flush()
		}),
	}
	cmd.Flags().IntVar(&limit, "limit", 0, "show at most this `number` of versions")
	return cmd
}

func formatTime(t *time.Time) string {
	if t == nil {
		return "-"
	}
	return t.Local().Format(time.RFC3339)
}

func diffCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "diff INDEX1 INDEX2 [DIR]",
		Short:   "Show what changed between two indexes",
		Long:    `Compare the states right after two indexes. An index may be "now".`,
		Example: "  witanctl diff 40 52\n  witanctl diff 40 now /app",
		Args:    cobra.RangeArgs(2, 3),
		RunE: withClient(app, func(ctx context.Context, c *client.Client, args []string) (err error) {
			var states [2]*treefile.Tree
			for i := range states {
				if states[i], err = readAt(ctx, c, cli.Arg(args, 2, "/"), args[i]); err != nil {
					return err
				}
			}
			return printChanges(ctx, app, plan.Replace(states[0], states[1]).ByKey())
		}),
	}
}

func rollbackCommand(app *cli.App) *cobra.Command {
	r := review{app: app, prune: true}
	cmd := &cobra.Command{
		Use:   "rollback KEY INDEX",
		Short: "Revert a key or a directory to its state at an index",
		Long: `Revert a key, or a directory with everything below it, to its state right after
INDEX. Keys that were added to the directory since are removed. The changes are
shown and made as by load. They are new writes, so they can be rolled back too.`,
		Example:           "  witanctl rollback /app/db/host 41\n  witanctl rollback --dry-run /app 41",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withClient(app, func(ctx context.Context, c *client.Client, args []string) error {
			if args[0] == "" { // an unset shell variable must not mean "everything"
				return cli.Usagef("key required")
			}
			wanted, err := readAt(ctx, c, args[0], args[1])
			if err != nil {
				return err
			}
			if wanted.Len() == 0 {
				return fmt.Errorf("there was nothing at %s at index %s; see: witanctl history %s", wanted.Root, args[1], cli.ShellQuote(wanted.Root))
			}
			return r.run(ctx, c, wanted)
		}),
	}
	r.bind(cmd)
	return cmd
}

// readAt reads a tree at an index that the user has given.
func readAt(ctx context.Context, c *client.Client, root, index string) (*treefile.Tree, error) {
	at, err := strconv.ParseUint(index, 10, 64)
	if index != "now" && (err != nil || at == 0) {
		return nil, cli.Usagef("%q is not an index; give a number from 'witanctl history KEY'", index)
	}
	t, err := plan.Read(ctx, c, root, at)
	if errors.Is(err, client.ErrInvalidIndex) {
		return nil, cli.Usagef("the cluster has not reached index %d; give a number from 'witanctl history KEY'", at)
	}
	return t, err
}
