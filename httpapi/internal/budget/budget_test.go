package budget

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"
)

func TestTake(t *testing.T) {
	t.Parallel()
	b := New(100)
	first, second := b.Share(), b.Share()
	if !first.Take(60) || second.Take(20) || !second.Take(15) {
		t.Error("those who have not begun get three quarters, in whole pieces")
	}
	if err := second.Wait(t.Context(), 25); err != nil {
		t.Errorf("those who have begun get the rest: %v", err)
	}
	first.Force(50)
	if b.Used() != 150 || first.Held() != 110 {
		t.Errorf("%d bytes are taken, %d of them by the first", b.Used(), first.Held())
	}
	first.Close()
	second.Return(10)
	if b.Used() != 30 {
		t.Errorf("%d bytes are taken, want 30", b.Used())
	}
	second.Close()
	second.Close()
	if b.Used() != 0 {
		t.Errorf("%d bytes are taken when nobody has any", b.Used())
	}
}

// A request larger than the budget is served if it is the only one.
func TestTakeAlone(t *testing.T) {
	t.Parallel()
	b := New(100)
	large, other := b.Share(), b.Share()
	if !large.Take(1000) || other.Take(1) {
		t.Error("one alone gets what it needs, and the next one waits")
	}
	if err := large.Wait(t.Context(), 1000); err != nil {
		t.Error(err)
	}
}

func TestWait(t *testing.T) {
	t.Parallel()
	b := New(100)
	first, second := b.Share(), b.Share()
	first.Force(100)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := second.Wait(ctx, 1); !errors.Is(err, context.Canceled) || second.Held() != 0 {
		t.Errorf("waited in vain: %v, and holds %d", err, second.Held())
	}
	got := make(chan error)
	go func() { got <- second.Wait(t.Context(), 40) }()
	first.Return(30)
	first.Return(30)
	if err := <-got; err != nil || b.Used() != 80 {
		t.Errorf("%v, %d bytes are taken", err, b.Used())
	}
}

// Concurrent shares neither deadlock nor exceed the limit.
func TestConcurrentShares(t *testing.T) {
	t.Parallel()
	const limit, largest = 1000, 250
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	b := New(limit)
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			for range 500 {
				s := b.Share()
				if !s.Take(rand.IntN(largest)) {
					continue
				}
				if err := s.Wait(ctx, rand.IntN(largest)); err != nil {
					t.Errorf("waited with %d bytes taken: %v", b.Used(), err)
				}
				if used := b.Used(); used > limit {
					t.Errorf("%d bytes are taken of %d", used, limit)
				}
				s.Close()
			}
		})
	}
	all.Wait()
	if b.Used() != 0 {
		t.Errorf("%d bytes are left", b.Used())
	}
}
