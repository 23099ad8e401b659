// Package wakeup tells one goroutine that it has work.
package wakeup

// Signal is a channel on which one goroutine waits. Calls of Wake that it has not yet received count as one.
type Signal chan struct{}

// New returns a Signal that is not pending.
func New() Signal { return make(Signal, 1) }

// Wake makes s pending. It never blocks, so it may be called under a lock.
func (s Signal) Wake() {
	select {
	case s <- struct{}{}:
	default:
	}
}
