package clusterreport

import (
	"context"
	"sync"
	"time"
)

// shared runs a function for many callers: once for all that come while it runs, or within keep after that.
type shared[T any] struct {
	run  func() T // it must end by itself, because no caller can cancel it for the others
	keep time.Duration

	mu   sync.Mutex
	last *round[T]
}

// round is one run. Its other fields are set when done is closed.
type round[T any] struct {
	done   chan struct{}
	result T
	ended  time.Time
}

// get returns the result, which the caller must not change, or the error of ctx.
func (s *shared[T]) get(ctx context.Context) (result T, err error) {
	r := s.current()
	select {
	case <-r.done:
		return r.result, nil
	case <-ctx.Done():
		return result, ctx.Err()
	}
}

func (s *shared[T]) current() *round[T] {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last != nil {
		select {
		case <-s.last.done:
			if time.Since(s.last.ended) < s.keep {
				return s.last
			}
		default:
			return s.last
		}
	}
	r := &round[T]{done: make(chan struct{})}
	s.last = r
	go func() {
		defer close(r.done)
		r.result = s.run()
		r.ended = time.Now()
	}()
	return r
}
