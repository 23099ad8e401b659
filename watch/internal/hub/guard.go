package hub

import (
	"maps"
	"slices"
	"time"
)

// Access says whether a watcher may have its next event.
type Access uint8

// The decisions.
const (
	Denied    Access = iota // the watcher ends
	Allowed                 // events are shown as they are
	Redacted                // events are shown as Rules.Redact returns them
	Undecided               // events are held back, and the question is asked again
)

// While access is undecided, it is asked for every HoldPause. After MaxHolds times the watcher
// ends, so that its client tries another member.
const (
	HoldPause = 100 * time.Millisecond
	MaxHolds  = 100
)

// EndDenied ends the watchers whose access is denied now.
func (h *Hub[E, F]) EndDenied() {
	h.mu.Lock()
	all := slices.Collect(maps.Keys(h.all))
	h.mu.Unlock()
	for _, w := range all {
		if h.rules.Access(&w.filter) == Denied {
			h.end(w, endDropped)
		}
	}
}

// takeAllowed is take under Rules.Access. That is asked after the event was taken, so the decision
// is never older than the event, or than the rest of its index.
func (w *Watcher[E, F]) takeAllowed(waker Waker) (E, action) {
	e, next := w.take(waker)
	if next != actionReturn {
		return e, next
	}
	h := w.hub
	access := h.rules.Access(&w.filter)
	if access == Allowed || access == Redacted {
		w.holds, w.access = 0, access
		w.begun = len(w.page) > 0 && h.rules.Index(w.page[0]) == h.rules.Index(e)
		return w.show(e), actionReturn
	}
	w.page = slices.Insert(w.page, 0, e) // it has not been delivered
	var none E
	if access == Undecided && w.hold(waker) {
		return none, actionWait
	}
	h.end(w, endDropped)
	return none, actionEnd
}

// show returns e as the reader may see it.
func (w *Watcher[E, F]) show(e E) E {
	if w.access == Redacted {
		return w.hub.rules.Redact(&w.filter, e)
	}
	return e
}

// hold schedules a call of waker after HoldPause. It reports false if the watcher is closed or has
// been held for too long.
func (w *Watcher[E, F]) hold(waker Waker) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed || w.holds >= MaxHolds {
		return false
	}
	w.waker = waker
	if !w.held {
		w.held = true
		w.holds++
		time.AfterFunc(HoldPause, func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.held = false
			w.wakeLocked()
		})
	}
	return true
}
