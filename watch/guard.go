package watch

import (
	"maps"
	"slices"
	"time"

	"github.com/witan-kv/witan/store"
)

// Guard authorizes a watcher. It is asked before every event, so a revoked permission takes effect
// at once. Check is called concurrently, possibly under the reader's locks, and must not block.
type Guard interface {
	Check(store.Scope) Access
}

// Access is the decision of a Guard.
type Access uint8

// The decisions.
const (
	Denied       Access = iota // the watcher ends
	Allowed                    // events are shown as they are
	AllowedBelow               // the same, but values at the watched key itself are left out
	Undecided                  // events are held back, and the guard is asked again
)

// An undecided guard is asked every holdPause. After maxHolds times the watcher
// ends, so that its client tries another member.
const (
	holdPause = 100 * time.Millisecond
	maxHolds  = 100
)

func (r Request) access() Access {
	if r.Guard == nil {
		return Allowed
	}
	return r.Guard.Check(r.scope())
}

// EndDenied ends the watchers whose guards deny them now.
func (h *Hub) EndDenied() {
	h.mu.Lock()
	all := slices.Collect(maps.Keys(h.all))
	h.mu.Unlock()
	for _, w := range all {
		if w.req.access() == Denied {
			h.end(w, endDropped)
		}
	}
}

// takeAllowed is take under the watcher's guard. The guard is asked after the
// event was taken, so its decision is never older than the event.
func (w *Watcher) takeAllowed(waker Waker) (*store.Event, action) {
	e, next := w.take(waker)
	if next != actionReturn {
		return nil, next
	}
	access := w.req.access()
	if access == Allowed || access == AllowedBelow {
		w.holds = 0
		if access == AllowedBelow && e.Node.Key == w.req.Key {
			e = e.WithoutValues()
		}
		return e, actionReturn
	}
	w.page = slices.Insert(w.page, 0, e) // it has not been delivered
	if access == Undecided && w.hold(waker) {
		return nil, actionWait
	}
	w.hub.end(w, endDropped)
	return nil, actionEnd
}

// hold schedules a call of waker after holdPause. It reports false if the watcher is closed or has
// been held for too long.
func (w *Watcher) hold(waker Waker) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed || w.holds >= maxHolds {
		return false
	}
	w.waker = waker
	if !w.held {
		w.held = true
		w.holds++
		time.AfterFunc(holdPause, func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.held = false
			w.wakeLocked()
		})
	}
	return true
}
