// Package leadrank ranks members as leaders: by whether they keep failing, then by whether their disks are slow,
// then by priority. An operator's Hold overrides the ranks.
//
// Each member times its own syncs, and adds a report to the handshakes and responses of its peer port.
// It also counts the failures of its peers. Nothing is stored, and a report causes no traffic of its own.
package leadrank

import (
	"fmt"
	"sync"
	"time"
)

const (
	// reportLife is how long the sync times in a peer's report count.
	reportLife = 10 * time.Second
	// reportFormat may get more fields at its end.
	reportFormat = "priority=%d demoted=%t low=%d high=%d hold=%x term=%d for=%d"
)

// Priority is a member's --leader-priority.
type Priority int

// Rank says how well a member suits as a leader.
type Rank struct {
	Failing  bool // see Table.Fail
	Slow     bool
	Priority Priority
}

// Above reports whether r is the better leader.
func (r Rank) Above(other Rank) bool {
	if r.Failing != other.Failing {
		return other.Failing
	}
	if r.Slow != other.Slow {
		return other.Slow
	}
	return r.Priority > other.Priority
}

// Demotion records that a leader has found its disk slow.
type Demotion struct {
	At         time.Time
	Own, Peers time.Duration // upper quartiles of the sync times
}

// report is what a member says about itself. A release that says nothing has the zero report.
type report struct {
	priority Priority
	demoted  bool
	syncs    syncTimes
	hold     Hold
	heard    time.Time
}

// Table is what a member knows of itself and of its peers. It is safe for concurrent use.
type Table struct {
	priority Priority
	epoch    time.Time

	mu       sync.Mutex // no other lock is taken under it
	window   window
	peers    map[uint64]report
	demoted  bool
	demotion Demotion // the latest
	slow     backoff  // the least duration of that demotion
	failures map[uint64]failures
	hold     Hold
}

// New returns the Table of a member.
func New(p Priority) *Table {
	return &Table{priority: p, epoch: time.Now(), peers: map[uint64]report{}, failures: map[uint64]failures{}}
}

// Priority returns this member's priority.
func (t *Table) Priority() Priority { return t.priority }

func (t *Table) second() int64 { return int64(time.Since(t.epoch) / time.Second) }

// ObserveSync records a write to the raft log. Only fast writes end a demotion: idle time proves nothing.
func (t *Table) ObserveSync(took time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.window.add(t.second(), took)
	if t.demoted && t.slow.over() {
		own, _ := t.window.times(t.second())
		t.demoted = slowFactor*own.high > t.demotion.Own
	}
}

// Report returns this member's report, for Hear of its peers.
func (t *Table) Report() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	own, _ := t.window.times(t.second())
	return fmt.Sprintf(reportFormat, t.priority, t.demoted, own.low, own.high, t.hold.Member, t.hold.Term, max(time.Until(t.hold.Until), 0))
}

// Hear records a peer's report. A nil Table ignores it.
func (t *Table) Hear(member uint64, text string) {
	if t == nil {
		return
	}
	r := report{heard: time.Now()}
	var left time.Duration
	if _, err := fmt.Sscanf(text, reportFormat, &r.priority, &r.demoted, &r.syncs.low, &r.syncs.high, &r.hold.Member, &r.hold.Term, &left); err != nil {
		r = report{}
	}
	r.hold.Until = r.heard.Add(left)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.peers[member] = r
}

// Of returns the rank of a member. peers are all voters but this member.
func (t *Table) Of(member uint64, peers []uint64) Rank {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := t.syncsLocked(peers)
	its := all[member]
	delete(all, member)
	if own, _ := t.window.times(t.second()); own.high > 0 {
		all[0] = own // no member has this id
	}
	r, f := t.peers[member], t.failures[member]
	return Rank{Failing: !f.over(), Slow: r.demoted || fasterMajority(its, all) != nil, Priority: r.priority}
}

// RecentSync returns the time that most of this member's recent syncs took at least, or 0 if there were too few.
func (t *Table) RecentSync() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if own, steady := t.window.times(t.second()); steady {
		return own.low
	}
	return 0
}

// MayBeSlow reports whether this member's syncs take long enough to be worth a comparison.
func (t *Table) MayBeSlow() bool { return t.RecentSync() > slowMargin }

// Faster returns the peers whose disks show that this member's disk is slow, with the evidence, or nil.
func (t *Table) Faster(peers []uint64) ([]uint64, Demotion) {
	t.mu.Lock()
	defer t.mu.Unlock()
	own, steady := t.window.times(t.second())
	if !steady {
		return nil, Demotion{}
	}
	faster, d := fasterMajority(own, t.syncsLocked(peers)), Demotion{At: time.Now(), Own: own.high}
	for _, id := range faster {
		d.Peers = max(d.Peers, t.peers[id].syncs.high)
	}
	return faster, d
}

// syncsLocked returns the sync times that are a fair measure: recent, and not of a demoted peer.
func (t *Table) syncsLocked(peers []uint64) map[uint64]syncTimes {
	all := map[uint64]syncTimes{}
	for _, id := range peers {
		if r := t.peers[id]; r.syncs.high > 0 && !r.demoted && time.Since(r.heard) < reportLife {
			all[id] = r.syncs
		}
	}
	return all
}

// fasterMajority returns the others that are much faster than s, if they are more than half. With fewer, a
// write waits for a slow disk whoever leads.
func fasterMajority(s syncTimes, others map[uint64]syncTimes) (faster []uint64) {
	for id, other := range others {
		if s.muchSlower(other) {
			faster = append(faster, id)
		}
	}
	if 2*len(faster) <= len(others) {
		return nil
	}
	return faster
}

// Demote makes this member rank as slow among its peers, whatever its later sync times.
func (t *Table) Demote(d Demotion) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.slow.begin(!t.demoted)
	t.demoted, t.demotion = true, d
}

// Demotion returns the latest demotion, and whether it still holds.
func (t *Table) Demotion() (Demotion, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.demotion, t.demoted
}
