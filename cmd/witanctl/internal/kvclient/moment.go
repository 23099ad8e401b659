package kvclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/openapi/client"
)

// WarnOfMoment warns if a resolved point is probably not the state that the user means.
// The warning is only advice: after any failure there is none.
func WarnOfMoment(ctx context.Context, app *cli.App, s Client, root string, at cli.Point[uint64]) {
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	if inside, ok := errors.AsType[*InsideBatchError](CheckBatch(ctx, s, root, at)); ok {
		app.Warnf("Warning: %v.", inside)
	}
	if at.Time != nil && at.Time.Nanosecond() == 0 {
		warnOfSameSecond(ctx, app, s, root, at)
	}
}

// InsideBatchError says that an index has only a part of a batch. No client has seen that state, but the command
// history shows such indexes.
type InsideBatchError struct{ index, first, last uint64 }

func (e *InsideBatchError) Error() string {
	return fmt.Sprintf("index %d is inside the batch from %d to %d, and has only a part of it. Give %d for the state before the batch, or %d for the state after it",
		e.index, e.first, e.last, e.first-1, e.last)
}

// CheckBatch returns an *InsideBatchError if at is an index inside a batch that has changed several keys at or below
// root. Any other error means that the server has not told.
func CheckBatch(ctx context.Context, s Client, root string, at cli.Point[uint64]) error {
	if at.Time != nil || at.Number == 0 || s.Layout() != treefile.V2 {
		return nil
	}
	page, err := s.Changes(ctx, root, client.ChangesOptions{Index: at.Number})
	if err != nil {
		return err
	}
	for _, c := range page.Changes {
		if at.Number < c.Index && len(c.Keys) > 1 {
			return &InsideBatchError{index: at.Number, first: c.FirstIndex, last: c.Index}
		}
	}
	return nil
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
