package mirror

import (
	"context"
	"sync/atomic"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// How much a feed reads ahead. etcd keeps only 1,000 events of v2, and may compact those of v3, so they
// must be fetched while the destination is still busy with the first copy.
const (
	feedEvents = 100_000
	feedBytes  = 256 << 20
)

// changeBytes is about what a change takes in memory besides its key and value.
const changeBytes = 200

// event is what happened to the source at one index or revision.
type event struct {
	index   uint64
	changes []change
}

// size returns about its bytes in memory.
func (e event) size() (n int) {
	for _, c := range e.changes {
		n += changeBytes + c.size()
		if c.prev != nil {
			n += changeBytes + len(c.prev.value)
		}
	}
	return n
}

// feed reads the source's events in the background.
type feed struct {
	events chan event // closed when the watch has failed
	err    error      // why; set before events is closed
	// reached is a position up to which all events have been added; 0 if the source has named none.
	reached atomic.Uint64
	bytes   atomic.Int64
	cancel  context.CancelFunc
}

// startFeed watches the source from after an index. The caller stops the feed.
func startFeed(ctx context.Context, source ends, after uint64) *feed {
	ctx, cancel := context.WithCancel(ctx) //nolint:gosec // stop calls it
	f := &feed{events: make(chan event, feedEvents), cancel: cancel}
	go func() {
		defer close(f.events)
		f.err = source.watch(ctx, after, f)
	}()
	return f
}

// add queues an event, and waits while the feed is full.
func (f *feed) add(ctx context.Context, e event) {
	f.bytes.Add(int64(e.size()))
	f.events <- e
	for f.bytes.Load() > feedBytes && ctx.Err() == nil {
		ctxtime.Sleep(ctx, tick)
	}
}

// stop returns when the feed's goroutine has ended.
func (f *feed) stop() {
	f.cancel()
	for open := true; open; {
		_, open = <-f.events
	}
}

// batch returns first and the events that wait behind it.
func (f *feed) batch(first event) []event {
	events, size := []event{first}, first.size()
	for len(events) < batchChanges && size < feedBytes/16 && len(f.events) > 0 {
		e := <-f.events
		events, size = append(events, e), size+e.size()
	}
	f.bytes.Add(-int64(size))
	return events
}
