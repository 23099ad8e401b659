package proposal

import (
	"sync"
	"time"
)

// Renewals that come on a timer wait for a beat of the wall clock, so all members propose theirs at the same moment
// (beat.Shared). Each member makes one bundle of them, and the leader merges these bundles into one entry, which
// costs one sync. No other command is held. If the members' clocks differ, each bundle gets an entry of its own.
//
// Holding a renewal is safe: its caller gets the result only when the entry is applied, and the later its place in
// the log, the later the lease ends. A merged entry can be lost like any post. Each proposer then sends its bundle
// again, and no second attempt is held.
const (
	// gatherTime is how long a member's bundle stays open for the other streams that the beat has woken.
	gatherTime = 2 * time.Millisecond
	// mergeTime is how long the leader holds the first bundle of a beat. It covers a network and clocks under NTP.
	mergeTime = 15 * time.Millisecond
)

// merger holds the bundles of one beat at the leader.
type merger struct {
	mu    sync.Mutex // no other lock is taken under it
	entry []byte     // Invariant: unless it is nil, a timer will submit it.
}

// merges reports whether this attempt of b may be held at the leader.
func (p *Proposer[C, R]) merges(b *bundle[R]) bool {
	return b.lane == &p.periodic && b.attempts == 0 && p.mayMerge()
}

// merge copies an entry into the one that is submitted within mergeTime. It returns false if there is no room.
func (p *Proposer[C, R]) merge(entry []byte) bool {
	m := &p.merger
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.entry)+len(entry) > fullBundle {
		return false
	}
	if m.entry == nil {
		time.AfterFunc(mergeTime, p.submitMerged)
	}
	m.entry = append(m.entry, entry...)
	return true
}

func (p *Proposer[C, R]) submitMerged() {
	m := &p.merger
	m.mu.Lock()
	entry := m.entry
	m.entry = nil
	m.mu.Unlock()
	_, _ = p.submit(entry) // the proposers send again what is lost
}
