package coord

import (
	"context"
	"sync"
	"time"
)

// maxIdleQueues is how many queues keep their cursor between requests.
const maxIdleQueues = 1024

// Local is what the requests of one member share, so that they neither repeat each other's reads nor
// race each other. Each request still reads and writes with its own permissions. The zero value is ready.
type Local struct {
	lines    shared[lineCache]
	barriers shared[roster]
	queues   shared[queueCursor]
	ready    shared[queueCursor] // see Queue.Ready
	topics   shared[publishers]
}

// shared holds a value for each directory that is in use.
type shared[T any] struct {
	mu    sync.Mutex // never held with another lock
	byDir map[string]*slot[T]
	idle  int
}

// slot is the value of one directory.
type slot[T any] struct {
	value T
	busy  turn // guards value
	first turn // held by the waiter that watches for the others; taken before busy
	users int  // guarded by shared.mu
}

func newSlot[T any]() *slot[T] { return &slot[T]{busy: make(turn, 1), first: make(turn, 1)} }

// enter returns the slot of dir. The caller leaves it.
func (s *shared[T]) enter(dir string) *slot[T] {
	s.mu.Lock()
	defer s.mu.Unlock()
	sl := s.byDir[dir]
	switch {
	case sl == nil:
		if sl = newSlot[T](); s.byDir == nil {
			s.byDir = make(map[string]*slot[T])
		}
		s.byDir[dir] = sl
	case sl.users == 0:
		s.idle--
	}
	sl.users++
	return sl
}

// leave ends a use of dir's slot, and keeps at most maxIdle slots that nobody uses.
func (s *shared[T]) leave(dir string, maxIdle int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sl := s.byDir[dir]
	if sl.users--; sl.users > 0 {
		return
	}
	if maxIdle == 0 {
		delete(s.byDir, dir)
		return
	}
	if s.idle++; s.idle > maxIdle { // those that are still needed come back
		for dir, sl := range s.byDir {
			if sl.users == 0 {
				delete(s.byDir, dir)
			}
		}
		s.idle = 0
	}
}

// turn is a mutex that is given in the order of arrival, and for which a request can stop waiting.
type turn chan struct{}

// take reports whether the caller has the turn, which it then gives back. It waits until ctx ends, or until.
func (t turn) take(ctx context.Context, until time.Time) bool {
	select {
	case t <- struct{}{}:
		return true
	default:
	}
	var late <-chan time.Time
	if !until.IsZero() {
		late = time.After(time.Until(until))
	}
	select {
	case t <- struct{}{}:
		return true
	case <-ctx.Done():
	case <-late:
	}
	return false
}

func (t turn) give() { <-t }
