package kvclient

import (
	"cmp"
	"context"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/timefmt"
	"github.com/witan-kv/witan/openapi/client"
)

// WarnOfMoment warns if a resolved point is probably not the state that the user means.
// The warning is only advice: after any failure there is none.
func WarnOfMoment(ctx context.Context, app *cli.App, s Client, root string, at cli.Point[uint64]) {
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	switch {
	case at.Time == nil && at.Number != 0 && s.Layout() == treefile.V2:
		warnOfBatch(ctx, app, s, root, at.Number)
	case at.Time != nil && at.Time.Nanosecond() == 0:
		warnOfSameSecond(ctx, app, s, root, at)
	}
}

// warnOfBatch warns of an index inside a batch that has changed several keys at or below root. No client has
// seen that state, but the command history shows such indexes.
func warnOfBatch(ctx context.Context, app *cli.App, s Client, root string, index uint64) {
	page, err := s.Changes(ctx, root, client.ChangesOptions{Index: index})
	if err != nil {
		return
	}
	for _, c := range page.Changes {
		if index < c.Index && len(c.Keys) > 1 {
			app.Warnf("Warning: index %d is inside the batch from %d to %d, and has only a part of it. Give %d for the state before the batch, or %d for the state after it.",
				index, c.FirstIndex, c.Index, c.FirstIndex-1, c.Index)
		}
	}
}

// warnOfSameSecond warns if keys at or below root changed within the second of a time that has no fraction.
// The command history gives scripts whole seconds, so a time that is copied from a row lies before that row's change.
func warnOfSameSecond(ctx context.Context, app *cli.App, s Client, root string, at cli.Point[uint64]) {
	end := at.Time.Add(time.Second - time.Millisecond)
	if last, err := s.IndexAt(ctx, root, end); err == nil && last > at.Number && differs(ctx, s, root, at.Number, last) {
		app.Warnf("Warning: %s changed later within that second. For the state after that second, give %s or %s %d.",
			cli.Printable(cmp.Or(root, "a key")), timefmt.Format(end, time.Local), app.IndexName(), last)
	}
}

// differs reports whether root is known to have a newer node or fewer nodes at index to than at index from.
// It compares states, because those outlast the events.
func differs(ctx context.Context, s Client, root string, from, to uint64) bool {
	var nodes [2]int
	for i, index := range [...]uint64{to, from} {
		written := false
		_, err := s.Walk(ctx, root, WalkOptions{At: index, Reached: true, Hidden: true, Unknown: new([]string)}, func(n treefile.Node) error {
			nodes[i]++
			written = written || n.Index > from
			return nil
		})
		if written || err != nil && !IsMissing(err) {
			return written
		}
	}
	return nodes[0] < nodes[1]
}
