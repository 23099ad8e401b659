package trees

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/internal/undo"
)

func anyChange(undo.Step) bool { return true }

// apply is applyAndReport for a command that means the same when it is repeated.
func apply(ctx context.Context, app *cli.App, s kvclient.Client, changes iter.Seq[undo.Step], o kvclient.ApplyOptions) error {
	_, err := applyAndReport(ctx, app, s, changes, o)
	if err != nil && worthRepeating(ctx, err) {
		return fmt.Errorf("%w; run the command again for the rest", err)
	}
	return err
}

// worthRepeating reports whether another run can end differently.
func worthRepeating(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, kvclient.ErrChanged) || kvclient.IsTemporary(err)
}

// applyAndReport is kvclient.Apply with a progress line. It names the skipped keys, and its error says how far it came.
// If the changes take several batches, it prints the command that reverts all that were made.
func applyAndReport(ctx context.Context, app *cli.App, s kvclient.Client, changes iter.Seq[undo.Step], o kvclient.ApplyOptions) (done int, err error) {
	progress, total, notify := app.Progress(), plan.Count(changes), o.Progress
	o.Progress = func(done int) {
		if notify != nil {
			notify(done)
		}
		progress.Updatef("%d of %d changes", done, total)
	}
	var batches []undo.Span
	o.Wrote = func(events undo.Span) { batches = append(batches, events) }
	done, err = kvclient.Apply(ctx, s, changes, o)
	progress.Clear()
	skipped, ended := errors.AsType[*kvclient.SkippedError](err)
	stopped := err != nil && !ended
	if len(batches) > 1 || stopped && len(batches) == 1 {
		printUndoCommand(app, kvclient.UndoLayout(s), changes, batches)
	}
	switch {
	case err == nil:
		return done, nil
	case ended:
		for _, key := range skipped.Keys {
			app.Warnf("Skipped %s", cli.Printable(key))
		}
		return done, fmt.Errorf("%w; made %d of %s, and skipped %d", err, done, cli.Count(total, "change"), len(skipped.Keys))
	case done == 0 && !worthRepeating(ctx, err):
		return done, fmt.Errorf("%w; nothing was changed", err)
	}
	return done, fmt.Errorf("%w; stopped after %d of %s", err, done, cli.Count(total, "change"))
}

// maxListedBatches is the length up to which a list of indexes is still usable on a command line.
const maxListedBatches = 200

func printUndoCommand(app *cli.App, layout undo.Layout, changes iter.Seq[undo.Step], batches []undo.Span) {
	what := "all that were made"
	selection := undo.Select(batches)
	for c := range changes {
		if layout.Collection(c.Key()) != "" {
			selection = undo.SelectEach(batches)
			break
		}
	}
	exact := len(selection) <= maxListedBatches
	if !exact {
		what += ", together with what other clients wrote there meanwhile"
		selection = undo.Selection{selection.Bounds()}
	}
	args := []string{selection.String()}
	root := commonRoot(layout, changes)
	needsWhole := exact && createsDir(changes, root) // "undo DIR" removes neither DIR nor its parents
	if root != layout.All() && !needsWhole {         // the user may not be allowed to read more
		args = []string{root, args[0]}
	}
	app.Warnf("The changes were split into several batches. To revert %s, run: %s", what, app.OtherCommandLine("undo", args...))
}

func createsDir(changes iter.Seq[undo.Step], key string) bool {
	for c := range changes {
		if c.Key() == key {
			return c.Old == nil && c.New.Dir
		}
	}
	return false
}

func commonRoot(layout undo.Layout, changes iter.Seq[undo.Step]) (root string) {
	first := true
	for c := range changes {
		if first {
			root = c.Key()
			first = false
		}
		root = layout.Common(root, c.Key())
	}
	return root
}
