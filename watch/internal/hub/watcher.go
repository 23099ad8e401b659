package hub

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/witan-kv/witan/internal/util/wakeup"
)

// ErrEnded means that a watcher will return no more events, or that the hub is closed.
var ErrEnded = errors.New("watch: the watcher has ended")

// Watcher returns the events that match one filter. While it catches up, it is a cursor over the
// history. Once it has reached the newest event it is live: a queue that the hub fills.
//
// Only one goroutine at a time, the reader, may call Next, Poll, AppendRest, Position, Lagging,
// NeedsPage and DropBuffered. The other methods are safe for concurrent use.
//
// A member holds many thousands of watchers, so the fields are ordered to leave few gaps.
type Watcher[E, F any] struct {
	hub    *Hub[E, F]
	filter F
	index  uint64

	// pos is the index at which catching up continues; a live watcher ignores events below it. The
	// reader owns it while the watcher catches up, and hub.mu guards it while it is live.
	pos uint64

	stream bool // it does not end after its first index

	// Owned by the reader.
	begun  bool          // page starts with the rest of the index of the event that was returned last
	access Access        // under which that event was returned
	holds  uint8         // how often the next event was held back because access was undecided
	page   []E           // returned before the queue; it ends with the end of an index
	wake   wakeup.Signal // the Waker of Next, created by its first call

	// mu guards the fields below. It is taken after hub.mu. live and done are written under both
	// locks, and may be read under either.
	mu        sync.Mutex
	live      bool          // in hub.live; otherwise it catches up from pos, unless it is done
	done      bool          // removed from the hub; the queue may still be read
	uncounted bool          // see Hub.Uncount
	dropped   bool          // ended with endDropped
	closed    bool          // Close was called
	held      bool          // a timer will wake the reader, see hold
	queue     []E           // whole indexes
	bytes     int           // total size of queue
	waker     Waker         // nil unless the reader waits
	ended     chan struct{} // created by the first call of Ended
}

// Waker is notified when a watcher should be polled again. Wake may run on the
// publisher's goroutine, under the locks of the hub and the watcher. It must not block,
// and must not call either of them.
type Waker interface{ Wake() }

// Filter returns the watcher's filter.
func (w *Watcher[E, F]) Filter() *F { return &w.filter }

// Index returns the hub's last index when the watcher was created.
func (w *Watcher[E, F]) Index() uint64 { return w.index }

// Position returns an index up to which all matching events were returned. It advances with the hub
// even if no event matches. After the watcher has ended, it may be below the last event returned.
func (w *Watcher[E, F]) Position() uint64 {
	h := w.hub
	if len(w.page) > 0 {
		return h.rules.Index(w.page[0]) - 1
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case len(w.queue) > 0:
		return h.rules.Index(w.queue[0]) - 1
	case w.live:
		return max(w.pos-1, h.last)
	}
	return w.pos - 1
}

// Next returns the next matching event, and waits for it if necessary.
//
// The error is ErrEnded after the index of a long poll, after Close, and when the hub has dropped
// the watcher (see Ended). It is ctx.Err() if ctx ends first. An error of the Source is returned
// once, and also ends the watcher.
func (w *Watcher[E, F]) Next(ctx context.Context) (E, error) {
	if w.wake == nil {
		w.wake = wakeup.New()
	}
	var none E
	for {
		e, next := w.takeAllowed(w.wake)
		switch next {
		case actionReturn:
			return e, nil
		case actionEnd:
			return none, ErrEnded
		case actionCatchUp:
			if err := ctx.Err(); err != nil {
				return none, err
			}
			if err := w.hub.catchUp(w); err != nil {
				return none, err
			}
		case actionWait:
			select {
			case <-w.wake:
			case <-ctx.Done():
				return none, ctx.Err()
			}
		}
	}
}

// Poll is like Next but never waits for an event, so one goroutine can serve many watchers. If it
// returns neither an event nor an error, then waker is called once when it is time to poll again.
// That may be immediately, because Poll catches up by at most one page. waker may be nil.
func (w *Watcher[E, F]) Poll(waker Waker) (e E, ok bool, err error) {
	for looked := false; ; looked = true {
		var next action
		e, next = w.takeAllowed(waker)
		switch {
		case next == actionEnd:
			err = ErrEnded
		case next == actionCatchUp && !looked:
			if err = w.hub.catchUp(w); err == nil {
				continue
			}
		case next == actionCatchUp && waker != nil:
			waker.Wake()
		}
		return e, next == actionReturn, err
	}
}

// AppendRest appends to dst the other matching events of the index that Next or Poll has just
// returned an event of. They are at hand whatever has happened since, so it neither waits nor
// fails. A reader that does not call it gets them one by one.
func (w *Watcher[E, F]) AppendRest(dst []E) []E {
	rest := w.rest()
	for _, e := range rest {
		dst = append(dst, w.show(e))
	}
	w.consume(len(rest))
	w.begun = false
	return dst
}

// rest returns the buffered events of an index that the reader has begun.
func (w *Watcher[E, F]) rest() []E {
	if !w.begun {
		return nil
	}
	return w.page[:w.hub.leading(w.page, w.hub.rules.Index(w.page[0]))]
}

// DropBuffered frees the events that are buffered and not yet read. The watcher reads them from the
// history again later. The reader calls it before a pause of unknown length. The rest of an index
// that the reader has begun stays, because the history is read by whole indexes.
func (w *Watcher[E, F]) DropBuffered() {
	rest := slices.Clone(w.rest())
	h := w.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if w.done {
		return // an ended watcher could not read them again
	}
	pos := w.pos
	if w.live {
		pos = max(pos, h.last+1)
	}
	w.mu.Lock()
	if len(w.queue) > 0 {
		pos = h.rules.Index(w.queue[0])
		w.queue, w.bytes = nil, 0
	}
	w.mu.Unlock()
	if len(w.page) > len(rest) {
		pos = h.rules.Index(w.page[len(rest)])
	}
	w.page = rest
	h.rewindLocked(w, pos)
}

// Close removes the watcher from its hub. It may be called more than once. Next may still return
// events that were found before, and then returns ErrEnded.
func (w *Watcher[E, F]) Close() {
	w.hub.end(w, endClosed)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	w.wakeLocked() // a reader may be waiting in hold although the watcher had ended
}

// Ended returns a channel that is closed when the hub drops the watcher: its history is
// cleared or unreadable, its access is denied, or the hub is closed. The channel is not closed by
// Close, or by the events of a long poll.
func (w *Watcher[E, F]) Ended() <-chan struct{} {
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
