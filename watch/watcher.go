package watch

import (
	"context"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// ErrEnded means that a watcher will return no more events, or that the hub is closed. A client
// resumes with a new watcher, from the index after its last event.
var ErrEnded = hub.ErrEnded

// watcher is the general watcher, for the events of the key tree.
type watcher = hub.Watcher[*store.Event, filter]

// Watcher returns the events that match one Request. While it catches up, it is a cursor over the
// history. Once it has reached the newest event it is live: a queue that the hub fills.
//
// Only one goroutine at a time, the reader, may call Next, Poll, Position, Lagging and
// DropBuffered. The other methods are safe for concurrent use.
type Watcher watcher

func (w *Watcher) core() *watcher { return (*watcher)(w) }

// Waker is notified when a watcher should be polled again. Wake may run on the
// publisher's goroutine, under the locks of the hub and the watcher. It must not block,
// and must not call either of them.
type Waker interface{ Wake() }

// Index returns the hub's last index when the watcher was created: the X-Etcd-Index of the
// response. Unless Request.From is in the past, all events have a higher index.
func (w *Watcher) Index() uint64 { return w.core().Index() }

// Position returns an index up to which all matching events were returned. It advances with the hub
// even if no event matches. After the watcher has ended, it may be below the last event returned.
// Only the reader may call it.
func (w *Watcher) Position() uint64 { return w.core().Position() }

// Next returns the next matching event, and waits for it if necessary. Events come in
// index order, each once.
//
// The error is ErrEnded after the only index of a long poll, after Close, and when the hub has
// dropped the watcher (see Ended). It is ctx.Err() if ctx ends first. An error of the Source is
// wrapped, and also ends the watcher.
func (w *Watcher) Next(ctx context.Context) (*store.Event, error) { return w.core().Next(ctx) }

// Poll is like Next but never waits for an event, so one goroutine can serve many watchers. If it
// returns nil, nil, then waker is called once when it is time to poll again. That may be
// immediately, because Poll catches up by at most one page. waker may be nil.
func (w *Watcher) Poll(waker Waker) (*store.Event, error) {
	e, _, err := w.core().Poll(waker)
	return e, err
}

// Lagging reports whether the next event has to be found in the stored history, or far back in the
// tail. Poll is then slow, and a reader that serves many watchers should serve this one apart. Only
// the reader may call it.
func (w *Watcher) Lagging() bool { return w.core().Lagging() }

// DropBuffered frees the events that are buffered and not yet read. The watcher reads them from the
// history again later. The reader calls it before a pause of unknown length.
func (w *Watcher) DropBuffered() { w.core().DropBuffered() }

// Close removes the watcher from its hub. It may be called more than once. Next may still return
// events that were found before, and then returns ErrEnded.
func (w *Watcher) Close() { w.core().Close() }

// Ended returns a channel that is closed when the hub drops the watcher: its history is
// cleared or unreadable, its guard does not allow it, or the hub is closed. A reader
// that is blocked in sending an event can then give up. The channel is not closed by
// Close, or by the event of a long poll.
func (w *Watcher) Ended() <-chan struct{} { return w.core().Ended() }
