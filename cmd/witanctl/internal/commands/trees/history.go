package trees

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

func historyCommand(app *cli.App) *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "history KEY",
		Short: "List the retained versions of a key",
		Long: `List the retained versions of a key, newest first: index, time, user, action and value.
A note on standard error says how far back the list is complete.
To name a version, use its index: a pipe gets times without their fractions.
For the keys of a directory, use changes.

In v3 those are the revisions that are not compacted, each with revision, version,
lease, action and value. A terminal, -o table and -o json also get the time.`,
		Example:           "  witanctl history /app/db/host\n  witanctl history --limit 1 -o json /app/db/host",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			return printHistory(ctx, app, s, args[0], limit)
		}),
	}
	cmd.Flags().IntVar(&limit, "limit", 0, "show at most this `number` of versions")
	return cmd
}

func printHistory(ctx context.Context, app *cli.App, s kvclient.Client, key string, limit int) error {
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
	var oldest kvclient.Version
	dir := false
	for v, err := range otherapi.Listing(ctx, s.History(ctx, key, app.Pretty() || app.JSON())) {
		if err == nil && app.JSON() {
			err = app.PrintJSON(v.JSON)
		} else if err == nil {
			table.Row(slices.Concat([]any{v.Index}, details(v), []any{v.Action, app.Preview(v.Value)})...)
		}
		if err != nil {
			return err
		}
		oldest, dir = v, dir || v.Dir
		if shown++; shown == limit {
			break
		}
	}
	cut := shown > 0 && shown == limit
	if shown == 0 {
		app.Warnf("The history has no change of %s. For the keys below it, try: %s changes %s, or %[2]s diff TIME now %[3]s", s.Layout().Key(key), app.Program(), cli.ShellQuote(key))
	} else if dir {
		app.Warnf("For the keys below it, try: %s changes %s", app.Program(), cli.ShellQuote(key))
	}
	if n := oldest.Replaced; n != nil && !n.Dir && !cut && app.Pretty() { // its own event is gone, but a rollback can bring it back
		table.Row(n.ModifiedIndex, "-", "-", "-", app.Preview(n.Value))
	}
	if err := table.Flush(); err != nil || cut && app.V3() {
		return err
	}
	return printStart(ctx, app, s, key, oldest.Index, cut)
}

// printStart says how far back the history of a key is complete. A script hears of it only if changes may be missing.
// oldest is the index of the last row, or 0. If --limit has cut the list, only changes after that row matter.
func printStart(ctx context.Context, app *cli.App, s kvclient.Client, key string, oldest uint64, cut bool) error {
	switch start, err := s.HistoryStart(ctx, key); {
	case err != nil || start == nil || cut && oldest >= start.Index:
		return err
	case start.Index > 0:
		app.Warnf("The history is complete since %s.", formatPoint(app, start.Index, start.Time))
		if 0 < oldest && oldest < start.Index && !app.V3() { // a compaction leaves no gaps
			app.Warnf("Changes up to then may be missing, even changes that are newer than a listed row.")
		}
	case app.Pretty():
		app.Warnf("The history is complete since the cluster began.")
	}
	return nil
}

// formatPoint returns an index, with its time if that is known.
func formatPoint(app *cli.App, index uint64, t *time.Time) string {
	if t == nil {
		return fmt.Sprint(app.IndexName(), " ", index)
	}
	return fmt.Sprintf("%s (%s %d)", formatTime(app, t), app.IndexName(), index)
}

// formatTime gives a person the exact time, at which a rollback finds that version. Scripts expect whole seconds.
func formatTime(app *cli.App, t *time.Time) string {
	if t == nil {
		return "-"
	}
	if app.Pretty() {
		return timefmt.Format(*t, time.Local)
	}
	return t.Local().Format(time.RFC3339)
}

const whenHelp = "A time is " + timefmt.Forms + ",\nand is local unless it has a zone. A bare number is an index, or in v3 a revision."

func diffCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "diff FROM TO [DIR]",
		Short: "Show what changed between two times or indexes",
		Long: `Compare the keys at two points in their history. FROM and TO are each a time,
an index or "now". An index means the state right after that change. If old values
have been lost, diff shows the other keys and exits with status 4.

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
				if states[i], err = readAt(ctx, app, s, cli.Arg(args, 2, ""), &at, false); kvclient.IsCompacted(err) {
					return explainCleared(app, err)
				} else if err != nil {
					return err
				}
			}
			otherapi.Found(ctx, states[0].Len()+states[1].Len() > 0)
			p := plan.Replace(states[0], states[1])
			p.LeaveUnknown(states[:]...)
			warnOfUnknown(app, "left out", states[:]...)
			return cmp.Or(printChanges(ctx, app, p.ByKey(), changeStyle{values: true}), failIfUnknown(app, "diff", states[:]...))
		}),
	}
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
func readAt(ctx context.Context, app *cli.App, s kvclient.Client, root string, at *cli.Point[uint64], markContenders bool) (*treefile.Tree, error) {
	if err := at.Resolve(ctx, app, s, s.Layout().Key(root)); err != nil {
		return nil, err
	}
	kvclient.WarnOfMoment(ctx, app, s, s.Layout().Key(root), *at)
	t, err := plan.Read(ctx, s, s.Layout().Key(root), plan.ReadOptions{At: at.Number, MarkContenders: markContenders})
	if kvclient.IsFuture(err) {
		return nil, cli.Usagef("the cluster has not reached %s %d; give a number from '%s history KEY'", app.IndexName(), at.Number, app.Program())
	}
	if err == nil {
		otherapi.Found(ctx, t.Len() > 0)
	}
	return t, err
}
