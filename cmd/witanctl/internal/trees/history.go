package trees

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

func historyCommand(app *cli.App) *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "history KEY",
		Short: "List the retained versions of a key",
		Long: `List the retained versions of a key, newest first: index, time, user, action and value.

In v3 those are the revisions that are not compacted, each with revision, version,
lease, action and value.`,
		Example:           "  witanctl history /app/db/host\n  witanctl history --limit 1 -o json /app/db/host",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			return printHistory(app, otherapi.Listing(ctx, s.History(ctx, args[0])), s.Layout().Key(args[0]), limit)
		}),
	}
	cmd.Flags().IntVar(&limit, "limit", 0, "show at most this `number` of versions")
	return cmd
}

func printHistory(app *cli.App, versions iter.Seq2[kvclient.Version, error], key string, limit int) error {
	table, shown := app.Table("INDEX", "TIME", "USER", "ACTION", "VALUE"), 0
	details := func(v kvclient.Version) (any, any) { return formatTime(v.Time), cli.Printable(cmp.Or(v.User, "-")) }
	if app.V3() { // which records neither times nor users
		table = app.Table("REVISION", "VERSION", "LEASE", "ACTION", "VALUE")
		details = func(v kvclient.Version) (any, any) { return v.Number, cmp.Or(treefile.FormatLease(v.Lease), "-") }
	}
	for v, err := range versions {
		if err == nil && app.JSON() {
			err = app.PrintJSON(v.JSON)
		} else if err == nil {
			first, second := details(v)
			table.Row(v.Index, first, second, v.Action, app.Preview(v.Value))
		}
		if err != nil {
			return err
		}
		if shown++; shown == limit {
			break
		}
	}
	if shown == 0 {
		app.Warnf("The history has no change of %s.", key)
	}
	return table.Flush()
}

func formatTime(t *time.Time) string {
	if t == nil {
		return "-"
	}
	return t.Local().Format(time.RFC3339)
}

func diffCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "diff INDEX1 INDEX2 [DIR]",
		Short: "Show what changed between two indexes",
		Long: `Compare the states right after two indexes. An index may be "now".
In v3 give revisions.`,
		Example: "  witanctl diff 40 52\n  witanctl diff 40 now /app",
		Args:    cobra.RangeArgs(2, 3),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) (err error) {
			var states [2]*treefile.Tree
			for i := range states {
				if states[i], err = readAt(ctx, app, s, cli.Arg(args, 2, ""), args[i]); err != nil {
					return err
				}
			}
			return printChanges(ctx, app, plan.Replace(states[0], states[1]).ByKey())
		}),
	}
}

func rollbackCommand(app *cli.App) *cobra.Command {
	r := review{app: app, prune: true, renumber: true}
	cmd := &cobra.Command{
		Use:   "rollback KEY INDEX",
		Short: "Revert a key or a directory to its state at an index",
		Long: `Revert a key, or a directory with everything below it, to its state right after
INDEX. Keys that were added to the directory since are removed. The changes are
shown and made as by load. They are new writes, so they can be rolled back too.
In v3, INDEX is a revision, and a key whose lease has ended expires again at once.`,
		Example:           "  witanctl rollback /app/db/host 41\n  witanctl rollback --dry-run /app 41",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			if args[0] == "" { // an unset shell variable must not mean "everything"
				return cli.Usagef("key required")
			}
			wanted, err := readAt(ctx, app, s, args[0], args[1])
			if err != nil {
				return err
			}
			if wanted.Len() == 0 {
				return fmt.Errorf("there was nothing at %s at %s %s; see: %s history %s", wanted.Root, app.IndexName(), args[1], app.Program(), cli.ShellQuote(wanted.Root))
			}
			return r.run(ctx, s, wanted)
		}),
	}
	r.bind(cmd)
	return cmd
}

// readAt reads a tree at an index that the user has given.
func readAt(ctx context.Context, app *cli.App, s kvclient.Client, root, index string) (*treefile.Tree, error) {
	at, err := strconv.ParseUint(index, 10, 64)
	if index != "now" && (err != nil || at == 0) {
		return nil, cli.Usagef("%q is not an index; give a number from '%s history KEY'", index, app.Program())
	}
	t, err := plan.Read(ctx, s, s.Layout().Key(root), at)
	if kvclient.IsFuture(err) {
		return nil, cli.Usagef("the cluster has not reached %s %d; give a number from '%s history KEY'", app.IndexName(), at, app.Program())
	}
	if err == nil {
		otherapi.Found(ctx, t.Len() > 0)
	}
	return t, err
}
