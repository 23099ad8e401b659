package budget

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestRequestsWaitInOrderWhileTheQueueMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			q        Queue
			requests sync.WaitGroup
			admitted atomic.Int64
		)
		b := New(4 << 20)
		for i := range int64(5) {
			requests.Go(func() {
				s := q.Share(b)
				defer s.Close()
				if !s.Admit(t.Context(), 2<<20) || admitted.Add(1) != i+1 {
					t.Errorf("request %d is rejected or out of order", i)
				}
				time.Sleep(Patience / 2)
			})
			synctest.Wait()
		}
		small := q.Share(b)
		if !small.Admit(t.Context(), Window) || admitted.Load() != 1 {
			t.Error("a small request does not overtake the queue")
		}
		small.Close()
		requests.Wait()
		if b.Used() != 0 || q.admitted.Load() != 0 || q.overtaking.Load() != 0 {
			t.Errorf("%d bytes are still used, and %d admitted", b.Used(), q.admitted.Load())
		}
	})
}

func TestRejections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := Queue{Bounded: true}
		b := New(1 << 20)
		if only := q.Share(b); !only.Admit(t.Context(), 2<<20) {
			t.Fatal("the only request may not exceed the budget")
		}
		expectRejection := func(ctx context.Context, after time.Duration) {
			s, begun := q.Share(b), time.Now()
			if s.Admit(ctx, 1<<20) || time.Since(begun) != after {
				t.Errorf("%d bytes after %v, want none after %v", s.Held(), time.Since(begun), after)
			}
		}
		var requests sync.WaitGroup
		for range minWaiting - 1 {
			requests.Go(func() { expectRejection(t.Context(), Patience) })
		}
		synctest.Wait()
		leaves, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		requests.Go(func() { expectRejection(leaves, time.Second) })
		synctest.Wait()
		expectRejection(t.Context(), 0) // the queue is full
		requests.Wait()
	})
}

// Requests that are small enough to overtake must not fill the budget either.
func TestBurstOfAnyLengthIsAdmitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q Queue
		b := New(4 << 20)
		var requests sync.WaitGroup
		for range 4 * minWaiting {
			requests.Go(func() {
				s := q.Share(b)
				defer s.Close()
				if !s.Admit(t.Context(), Window) || b.Used() > b.Limit()/2+b.Limit()/overtakingDivisor {
					t.Errorf("%d bytes are held, and %d used", s.Held(), b.Used())
				}
				time.Sleep(time.Second)
			})
		}
		requests.Wait()
	})
}
