package trees

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/moment"
)

func historyCommand(app *cli.App) *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "history KEY",
		Short: "List the retained versions of a key",
		Long: `List the retained versions of a key, newest first: index, time, user, action and value.

In v3 those are the revisions that are not compacted, each with revision, version,
lease, action and value. A terminal, -o table and -o json also get the time.`,
		Example:           "  witanctl history /app/db/host\n  witanctl history --limit 1 -o json /app/db/host",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			return printHistory(app, otherapi.Listing(ctx, s.History(ctx, args[0], app.Pretty() || app.JSON())), s.Layout().Key(args[0]), limit)
		}),
	}
	cmd.Flags().IntVar(&limit, "limit", 0, "show at most this `number` of versions")
	return cmd
}

func printHistory(app *cli.App, versions iter.Seq2[kvclient.Version, error], key string, limit int) error {
	table, shown := app.Table("INDEX", "TIME", "USER", "ACTION", "VALUE"), 0
	details := func(v kvclient.Version) []any {
		return []any{formatTime(app, v.Time), cli.Printable(cmp.Or(v.User, "-"))}
	}
	if app.V3() { // which records no users
		table = app.Table("REVISION", "TIME", "VERSION", "LEASE", "ACTION", "VALUE")
		details = func(v kvclient.Version) []any {
			cells := []any{formatTime(app, v.Time), v.Number, cmp.Or(treefile.FormatLease(v.Lease), "-")}
			if !app.Pretty() { // scripts count the columns
				return cells[1:]
			}
			return cells
		}
	}
	for v, err := range versions {
		if err == nil && app.JSON() {
			err = app.PrintJSON(v.JSON)
		} else if err == nil {
			table.Row(slices.Concat([]any{v.Index}, details(v), []any{v.Action, app.Preview(v.Value)})...)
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

// formatTime gives a person the exact time, at which a rollback finds that version. Scripts expect whole seconds.
func formatTime(app *cli.App, t *time.Time) string {
	if t == nil {
		return "-"
	}
	if app.Pretty() {
		return moment.Format(*t, time.Local)
	}
	return t.Local().Format(time.RFC3339)
}

const whenHelp = "A time is " + moment.Forms + ",\nand is local unless it has a zone. A bare number is an index, or in v3 a revision."

func diffCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "diff FROM TO [DIR]",
		Short: "Show what changed between two times or indexes",
		Long: `Compare the states at two times, or right after two indexes. Either may be "now".
` + whenHelp,
		Example: "  witanctl diff 40 52\n  witanctl diff 10m now /app",
		Args:    cobra.RangeArgs(2, 3),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			var states [2]*treefile.Tree
			for i := range states {
				at, err := parsePoint(app, args[i])
				if err != nil {
					return err
				}
				if states[i], err = readAt(ctx, app, s, cli.Arg(args, 2, ""), &at); err != nil {
					return err
				}
			}
			return printChanges(ctx, app, plan.Replace(states[0], states[1]).ByKey())
		}),
	}
}

func rollbackCommand(app *cli.App) *cobra.Command {
	r := review{app: app, prune: true, renumber: true}
	var expiring bool
	cmd := &cobra.Command{
		Use:   "rollback KEY WHEN",
		Short: "Revert a key or a directory to its state at a time or an index",
		Long: `Revert a key, or a directory with everything below it, to its state at a time or
right after an index. Keys that were added since are removed. The changes are
shown and made as by load. They are new writes, so they can be rolled back too.
In v3 too, /app means that key and the keys below /app/, and not /apple.

` + whenHelp + `

Going back by time leaves locks and other expiring keys alone: all that have or had
a TTL or a lease, or a directory with a TTL above them. An index, or --expiring,
reverts them too. A key whose lease has ended then expires again at once.`,
		Example:           "  witanctl rollback /app 10m\n  witanctl rollback --dry-run /app 14:02\n  witanctl rollback /app/db/host 41",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			if args[0] == "" { // an unset shell variable must not mean "everything"
				return cli.Usagef("key required")
			}
			at, err := parsePoint(app, args[1])
			if err != nil {
				return err
			}
			r.leaveExpiring = at.Time != nil && !expiring
			wanted, err := readAt(ctx, app, s, args[0], &at)
			if err != nil {
				return err
			}
			if wanted.Len() == 0 {
				index := args[1]
				if at.Time != nil {
					index = strconv.FormatUint(at.Number, 10)
				}
				where := wanted.Root
				if below := treefile.Below(where); app.V3() && below != where { // the user may have meant any prefix
					where += " or below " + below
				}
				return fmt.Errorf("there was nothing at %s at %s %s; see: %s history %s", where, app.IndexName(), index, app.Program(), cli.ShellQuote(wanted.Root))
			}
			return r.run(ctx, s, wanted)
		}),
	}
	r.bind(cmd)
	cmd.Flags().BoolVar(&expiring, "expiring", false, "with a time, also revive and remove locks and other expiring keys")
	return cmd
}

// parsePoint reads an argument that is a time, an index or "now".
func parsePoint(app *cli.App, text string) (at cli.Point[uint64], _ error) {
	if index, err := strconv.ParseUint(text, 10, 64); text == "now" || err == nil && index > 0 {
		return cli.Point[uint64]{Number: index}, nil
	}
	if err := at.SetTime(text); err != nil {
		return at, cli.Usagef("%w; or give a number from '%s history KEY'", err, app.Program())
	}
	return at, nil
}

// readAt resolves a point that the user has given, and reads a tree there.
func readAt(ctx context.Context, app *cli.App, s kvclient.Client, root string, at *cli.Point[uint64]) (*treefile.Tree, error) {
	if err := at.Resolve(ctx, app, s, s.Layout().Key(root)); err != nil {
		return nil, err
	}
	t, err := plan.Read(ctx, s, s.Layout().Key(root), at.Number)
	if kvclient.IsFuture(err) {
		return nil, cli.Usagef("the cluster has not reached %s %d; give a number from '%s history KEY'", app.IndexName(), at.Number, app.Program())
	}
	if err == nil {
		otherapi.Found(ctx, t.Len() > 0)
	}
	return t, err
}
