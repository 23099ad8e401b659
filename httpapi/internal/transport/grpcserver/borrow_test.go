package grpcserver

import (
	"testing"
	"testing/synctest"
	"time"
)

// newLendingServer returns a server whose free heap is enough for so many borrowed turns of large messages.
func newLendingServer(t *testing.T, turns int) *pacedServer {
	s := newPacedServer(t)
	s.pacer.freeHeap = func() int { return turns * s.pacer.weigh(large) * freePerBorrowed }
	return s
}

func TestPromptStreamPassesAFullLane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLendingServer(t, 3*largeTurns)
		s.startSlow(3*largeTurns, large)
		s.connect(0).expectWithin(0, large)
		s.connect(0).expectWithin(0, 5<<10, 5<<10, 5<<10)
		time.Sleep(time.Minute)
		s.expectEmptyWindow()
	})
}

func TestBorrowingIsBounded(t *testing.T) {
	const lent = 20
	for name, test := range map[string]struct{ size, encoded int }{
		"by the free heap":      {large, largeTurns + lent},
		"not for huge messages": {3 << 20, 3},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newLendingServer(t, lent)
				s.startSlow(2*(largeTurns+lent), test.size)
				if got := s.encoded.Load(); got != int64(test.encoded) {
					t.Errorf("%d messages are encoded, want %d", got, test.encoded)
				}
			})
		})
	}
}

// Otherwise they would use up the free heap for as long as they lag.
func TestLaggingStreamsDoNotBorrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLendingServer(t, largeTurns)
		for range 3 * largeTurns {
			go s.connect(slowLink).follow(large)
		}
		time.Sleep(30 * time.Second)
		s.pacer.mu.Lock()
		defer s.pacer.mu.Unlock()
		if s.pacer.borrowed.used != 0 || s.pacer.waiting == 0 {
			t.Errorf("%d bytes are borrowed, and %d messages wait", s.pacer.borrowed.used, s.pacer.waiting)
		}
	})
}

// In the budget, borrowed turns would make the server reject other clients' large requests.
func TestBorrowedTurnsStayOutOfTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size, ownTurns = 1 << 20, 3
		s := newLendingServer(t, 100)
		s.startSlow(5*ownTurns, size)
		if got, want := s.config.Memory.Used(), int64(ownTurns*(size-allowance)); got != want || s.encoded.Load() != 5*ownTurns {
			t.Errorf("the budget counts %d bytes for %d messages, want %d", got, s.encoded.Load(), want)
		}
		time.Sleep(time.Minute)
		if used := s.config.Memory.Used(); used != 0 {
			t.Errorf("%d bytes stay in the budget", used)
		}
	})
}
