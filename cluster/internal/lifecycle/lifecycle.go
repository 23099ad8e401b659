// Package lifecycle tracks the phase of a member, from its start to its end.
package lifecycle

import "sync"

// Phase is a part of a member's life. A member only moves to later phases. It skips phases when
// its start fails or when it halts.
type Phase int

// The phases, in order.
const (
	// Opening locks the data directory and opens the stores. Disk errors are returned to the
	// caller.
	Opening Phase = iota
	// OpeningLog opens the raft log. From here on, a disk error halts the member.
	OpeningLog
	// StartingReplicas starts the raft groups. Peer requests may now use the stores and the log.
	StartingReplicas
	// CatchingUp waits for a quorum and applies the entries that were committed before the start.
	CatchingUp
	// Serving responds to clients.
	Serving
	// Closing fails all waiting requests, stops raft and flushes the stores.
	Closing
	// Halted follows a disk error. Nothing may be written any more, not even by closing a store.
	Halted
)

// State holds the phase of one member, and delivers the two reasons for which the program must
// close that member: a failure, and its removal from the cluster.
//
// A State is safe for concurrent use. Everything written before Enter(p) is visible to a goroutine
// that has seen Reached(p) return true.
type State struct {
	entered [Halted + 1]chan struct{} // by phase; closed when that phase begins
	stopped chan struct{}
	failed  chan error
	removed chan struct{}

	mu      sync.Mutex // held to close any of the channels; no other lock is taken under it
	phase   Phase
	haltErr error
}

// New returns a State in the phase Opening.
func New() *State {
	s := &State{stopped: make(chan struct{}), failed: make(chan error, 1), removed: make(chan struct{})}
	for p := range s.entered {
		s.entered[p] = make(chan struct{})
	}
	close(s.entered[Opening])
	return s
}

// Enter moves to phase p. It does nothing if the member is already in p or in a later phase.
// Use Halt to enter Halted.
func (s *State) Enter(p Phase) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.enterLocked(p)
}

func (s *State) enterLocked(p Phase) {
	if p <= s.phase {
		return
	}
	close(s.entered[p])
	if s.phase < Closing && p >= Closing {
		close(s.stopped)
	}
	s.phase = p
}

// Reached reports whether the member is in phase p or has been in it. A skipped phase does not count.
func (s *State) Reached(p Phase) bool { return isClosed(s.entered[p]) }

// Entered returns a channel that is closed when phase p begins. It stays open if p is skipped.
func (s *State) Entered(p Phase) <-chan struct{} { return s.entered[p] }

// Stopped returns a channel that is closed when the member begins to close, or halts.
func (s *State) Stopped() <-chan struct{} { return s.stopped }

// Halt moves to the phase Halted and reports err as a failure.
func (s *State) Halt(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.phase != Halted {
		s.haltErr = err
		s.enterLocked(Halted)
	}
	s.Fail(err)
}

// HaltErr returns the error of the first call of Halt, or nil.
func (s *State) HaltErr() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.haltErr
}

// UnlessHalted runs one part of the start or the stop. If the member has halted, or halts meanwhile,
// it returns the reason and does not wait for that part, which may be blocked.
func (s *State) UnlessHalted(part func() error) error {
	if err := s.HaltErr(); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- part() }()
	select {
	case err := <-done:
		if s.HaltErr() == nil {
			return err
		}
	case <-s.Entered(Halted):
	}
	return s.HaltErr()
}

// Fail reports an error after which the member must be closed. The phase does not change.
// Fail never blocks: it drops err if an earlier error has not been received yet.
func (s *State) Fail(err error) {
	select {
	case s.failed <- err:
	default:
	}
}

// Failed delivers the errors given to Fail and Halt.
func (s *State) Failed() <-chan error { return s.failed }

// MarkRemoved records that the member was removed from its cluster. The phase does not change,
// so requests in progress can finish.
func (s *State) MarkRemoved() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !isClosed(s.removed) {
		close(s.removed)
	}
}

// Removed returns a channel that is closed by the first call of MarkRemoved.
func (s *State) Removed() <-chan struct{} { return s.removed }

// IsRemoved reports whether MarkRemoved was called.
func (s *State) IsRemoved() bool { return isClosed(s.removed) }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
