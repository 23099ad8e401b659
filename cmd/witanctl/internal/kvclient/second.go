package kvclient

import (
	"cmp"
	"context"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/moment"
)

// WarnOfSameSecond warns if a resolved time has no fraction, and keys at or below root changed within its second.
// The command history gives scripts whole seconds, so a time that is copied from a row lies before that row's change.
// The warning is only advice: after any failure there is none.
func WarnOfSameSecond(ctx context.Context, app *cli.App, s Client, root string, at cli.Point[uint64]) {
	if at.Time == nil || at.Time.Nanosecond() != 0 {
		return
	}
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	end := at.Time.Add(time.Second - time.Millisecond)
	if last, err := s.IndexAt(ctx, root, end); err == nil && last > at.Number && differs(ctx, s, root, at.Number, last) {
		app.Warnf("Warning: %s changed later within that second. For the state after that second, give %s or %s %d.",
			cli.Printable(cmp.Or(root, "a key")), moment.Format(end, time.Local), app.IndexName(), last)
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
