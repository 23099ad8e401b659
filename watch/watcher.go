package watch

import (
	"context"
	"errors"
	"sync"

	"github.com/witan-kv/witan/store"
)

// ErrEnded means that a watcher will return no more events, or that the hub is closed. A client
// resumes with a new watcher, from the index after its last event.
var ErrEnded = errors.New("watch: the watcher has ended")

// Limits of a watcher's queue. A stream that exceeds them catches up from the history. A single
// event always fits, whatever its size.
const (
	queueEvents = 256
	queueBytes  = 4 << 20
)

// Watcher returns the events that match one Request. While it catches up, it is a cursor over the
// history. Once it has reached the newest event it is live: a queue that the hub fills.
//
// Only one goroutine at a time, the reader, may call Next, Poll, Position, Lagging and
// DropBuffered. The other methods are safe for concurrent use.
type Watcher struct {
	hub   *Hub
	req   Request
	index uint64

	// pos is the index at which catching up continues; a live watcher ignores events below it. The
	// reader owns it while the watcher catches up, and hub.mu guards it while it is live.
	pos uint64

	// Owned by the reader.
	page  []*store.Event // found while catching up; returned before the queue
	wake  wakeup         // created by the first Next
	holds uint8          // how often the next event was held back for an undecided guard

	// The position in hub.live, guarded by hub.mu. node is nil unless the watcher is live.
	node *treeNode
	slot int

	// mu guards the fields below. It is taken after hub.mu.
	mu      sync.Mutex
	live    bool // in hub.live; otherwise it catches up from pos
	done    bool // removed from the hub; the queue may still be read
	dropped bool // ended with endDropped
	closed  bool // Close was called
	held    bool // a timer will wake the reader, see hold
	queue   []*store.Event
	bytes   int           // total eventSize of queue
	waker   Waker         // nil unless the reader waits
	ended   chan struct{} // created by the first call of Ended
}

// Waker is notified when a watcher should be polled again. Wake may run on the
// publisher's goroutine, under the locks of the hub and the watcher. It must not block,
// and must not call either of them.
type Waker interface{ Wake() }

// wakeup is the Waker of Next.
type wakeup chan struct{}

func (w wakeup) Wake() {
	select {
	case w <- struct{}{}:
	default:
	}
}

// Index returns the hub's last index when the watcher was created: the X-Etcd-Index of the
// response. Unless Request.From is in the past, all events have a higher index.
func (w *Watcher) Index() uint64 { return w.index }

// Position returns an index up to which all matching events were returned. It advances with the hub
// even if no event matches. After the watcher has ended, it may be below the last event returned.
// Only the reader may call it.
func (w *Watcher) Position() uint64 {
	if len(w.page) > 0 {
		return w.page[0].Index - 1
	}
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case len(w.queue) > 0:
		return w.queue[0].Index - 1
	case w.node != nil:
		return max(w.pos-1, w.hub.last)
	}
	return w.pos - 1
}

// Next returns the next matching event, and waits for it if necessary. Events come in
// index order, each once.
//
// The error is ErrEnded after the only event of a long poll, after Close, and when the hub has
// dropped the watcher (see Ended). It is ctx.Err() if ctx ends first. An error of the Source is
// wrapped, and also ends the watcher.
func (w *Watcher) Next(ctx context.Context) (*store.Event, error) {
	if w.wake == nil {
		w.wake = make(wakeup, 1)
	}
	for {
		e, next := w.takeAllowed(w.wake)
		switch next {
		case actionReturn:
			return e, nil
		case actionEnd:
			return nil, ErrEnded
		case actionCatchUp:
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			if err := w.hub.catchUp(w); err != nil {
				return nil, err
			}
		case actionWait:
			select {
			case <-w.wake:
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
	}
}

// DropBuffered frees the events that are buffered and not yet read. The watcher reads them from the
// history again later. The reader calls it before a pause of unknown length.
func (w *Watcher) DropBuffered() {
	h := w.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, ok := h.all[w]; !ok {
		return // an ended watcher could not read them again
	}
	pos := w.pos
	if w.node != nil {
		h.live.remove(w)
		pos = max(pos, h.last+1)
	}
	w.mu.Lock()
	if len(w.queue) > 0 {
		pos = w.queue[0].Index
		w.queue, w.bytes = nil, 0
	}
	w.mu.Unlock()
	if len(w.page) > 0 {
		pos = w.page[0].Index
		w.page = nil
	}
	w.rewind(pos)
}

// Poll is like Next but never waits for an event, so one goroutine can serve many watchers. If it
// returns nil, nil, then waker is called once when it is time to poll again. That may be
// immediately, because Poll catches up by at most one page. waker may be nil.
func (w *Watcher) Poll(waker Waker) (*store.Event, error) {
	for looked := false; ; looked = true {
		e, next := w.takeAllowed(waker)
		switch {
		case next == actionReturn:
			return e, nil
		case next == actionEnd:
			return nil, ErrEnded
		case next == actionCatchUp && !looked:
			if err := w.hub.catchUp(w); err != nil {
				return nil, err
			}
			continue
		case next == actionCatchUp && waker != nil:
			waker.Wake()
		}
		return nil, nil
	}
}

// Close removes the watcher from its hub. It may be called more than once. Next may still return
// events that were found before, and then returns ErrEnded.
func (w *Watcher) Close() {
	w.hub.end(w, endClosed)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	w.wakeLocked() // a reader may be waiting in hold although the watcher had ended
}

// Ended returns a channel that is closed when the hub drops the watcher: its history is
// cleared or unreadable, its guard does not allow it, or the hub is closed. A reader
// that is blocked in sending an event can then give up. The channel is not closed by
// Close, or by the event of a long poll.
func (w *Watcher) Ended() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ended == nil {
		w.ended = make(chan struct{})
		if w.dropped {
			close(w.ended)
		}
	}
	return w.ended
}

// action tells the reader how to proceed after take.
type action uint8

const (
	actionReturn  action = iota // return the event
	actionEnd                   // return ErrEnded
	actionCatchUp               // read a page of the history
	actionWait                  // wait for the waker
)

// take removes the oldest buffered event, if any, and returns the reader's next action. For
// actionWait it registers waker.
func (w *Watcher) take(waker Waker) (*store.Event, action) {
	if len(w.page) > 0 {
		e := w.page[0]
		w.page[0] = nil
		w.page = w.page[1:]
		return e, actionReturn
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case len(w.queue) > 0:
		e := w.queue[0]
		w.queue[0] = nil
		if w.queue = w.queue[1:]; len(w.queue) == 0 {
			w.queue = nil
		}
		w.bytes -= eventSize(e)
		return e, actionReturn
	case w.done:
		return nil, actionEnd
	case !w.live:
		return nil, actionCatchUp
	}
	w.waker = waker
	return nil, actionWait
}

// push queues e and wakes the reader. It reports false if there is no room.
func (w *Watcher) push(e *store.Event) bool {
	n := eventSize(e)
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queue) > 0 && (len(w.queue) >= queueEvents || w.bytes+n > queueBytes) {
		return false
	}
	w.queue = append(w.queue, e)
	w.bytes += n
	w.wakeLocked()
	return true
}

// wakeLocked calls the registered waker, if any, and unregisters it.
func (w *Watcher) wakeLocked() {
	if w.waker != nil {
		w.waker.Wake()
		w.waker = nil
	}
}

// setLive records that the hub now fills the queue.
func (w *Watcher) setLive() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.live = true
}

// rewind makes the reader catch up from pos once it has emptied the queue.
func (w *Watcher) rewind(pos uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.live, w.pos = false, pos
	w.wakeLocked()
}

// setDone records that the watcher was removed from the hub, and wakes the reader.
func (w *Watcher) setDone(why endReason) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.done = true
	switch why {
	case endClosed:
		w.queue, w.bytes = nil, 0
	case endDropped:
		w.dropped = true
		if w.ended != nil {
			close(w.ended)
		}
	case endServed:
	}
	w.wakeLocked()
}
