package watch

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// setGuard is a Guard whose decision the test sets.
type setGuard struct{ access atomic.Uint32 }

func (g *setGuard) set(a Access)             { g.access.Store(uint32(a)) }
func (g *setGuard) Check(store.Scope) Access { return Access(g.access.Load()) }

// An event waits while the guard is undecided, and is neither shown nor skipped
// unless it is allowed.
func TestUndecidedGuardHoldsEvents(t *testing.T) {
	for name, tt := range map[string]struct {
		then func(*setGuard, *Watcher)
		want error
		wait time.Duration
	}{
		"allowed": {func(g *setGuard, _ *Watcher) { g.set(Allowed) }, nil, hub.HoldPause},
		"denied":  {func(g *setGuard, _ *Watcher) { g.set(Denied) }, ErrEnded, hub.HoldPause},
		"closed":  {func(_ *setGuard, w *Watcher) { w.Close() }, ErrEnded, hub.HoldPause / 2},
		"never":   {func(*setGuard, *Watcher) {}, ErrEnded, hub.MaxHolds * hub.HoldPause},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, g := newFixture(1<<20), new(setGuard)
			g.set(Undecided)
			w, err := s.Watch(Request{Key: store.ParseKey("/a"), Guard: g})
			if err != nil {
				t.Fatal(err)
			}
			s.commit(change(1, "/a"))
			start := time.Now()
			time.AfterFunc(hub.HoldPause/2, func() { tt.then(g, w) })
			if _, err = w.Next(t.Context()); !errors.Is(err, tt.want) || time.Since(start) != tt.wait {
				t.Errorf("%s: %v after %v, want %v after %v", name, err, time.Since(start), tt.want, tt.wait)
			}
			if err != nil && w.Position() != 0 {
				t.Errorf("%s: the position has passed an event that was not delivered", name)
			}
		})
	}
}
