package services

import (
	"context"
	"errors"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Await returns nil when the result of q may have changed at the index from or later, and the
// cause of ctx if that ends first. A from of 0 means from now on. It needs no quorum.
//
// Heartbeats do not count, nor do changes that q.Grant does not show. If the history does not
// reach back to from, it returns at once: the caller reads again, and so misses nothing.
func Await(ctx context.Context, src Source, q Query, from uint64) error {
	w, _, err := src.Watch(ctx, watch.Request{Key: q.key(), Recursive: true, Stream: true, From: from})
	if e, ok := errors.AsType[*store.Error](err); ok && e.Code == store.CodeEventIndexCleared {
		return nil
	}
	if err != nil {
		return err
	}
	defer w.Close()
	for {
		e, err := w.Next(ctx)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, watch.ErrEnded):
			return nil
		case err != nil:
			return err
		case q.isChangedBy(e):
			return nil
		}
	}
}

func (q Query) isChangedBy(e *store.Event) bool {
	if e.Action.Removes() {
		return e.Node.Key == root || q.shows(e.Node.Key)
	}
	// Some clients renew a key by writing its value again.
	same := e.Prev != nil && e.Prev.Dir == e.Node.Dir && e.Prev.Value == e.Node.Value
	return !same && q.shows(e.Node.Key)
}
