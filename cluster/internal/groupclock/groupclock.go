// Package groupclock advances the replicated clock on which a group measures TTLs (docs/internals/design.md §5).
//
// The leader proposes the time that has passed, in steps called advances. A deadline is the clock at
// its entry, plus the TTL, plus one envelope.Tick. A key must never expire early, so the invariant is:
// the advances that follow a command in the log cover at most one tick of the time before that command.
//
// # Short advances
//
// An advance that is shorter than a tick keeps the invariant if it begins where the previous one ended,
// and is never sent again. It does not wait for the previous one: the duration of a slow commit would
// either be lost or be counted for keys that were written later.
//
// Each advance names the clock value that it starts from. If one is lost, or an advance of another
// leader comes between, the store ignores the following ones and the leader starts counting again.
//
// # Long advances
//
// Short advances cost ten syncs a second. So the clock rests while the log ends with the entry of the
// last advance. One long advance then covers the whole rest: after a second, when a key is due, or
// when a write arrives. The write carries the advance in front of its own commands, so it costs no
// second sync, and its deadlines start from the present time.
//
// A renewal that got in front of a long advance would lose up to a second. The leader cannot rule that
// out, because raft itself forwards entries around an election. So a long advance names the entry that it
// must follow, and the store ignores it anywhere else. The invariant depends only on that rule. An entry
// that bypasses [Clock.Submit] costs the time of one rest, which makes keys late.
//
// Two simpler designs fail. A wider margin on each deadline makes all keys late. And a leader that only
// reacts to applied renewals must discard the rest before each, so steady renewals would starve the clock.
package groupclock

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/store/envelope"
)

// Source is the state machine that holds the clock.
type Source interface {
	// Clock returns the clock in nanoseconds, and how many keys wait for it.
	Clock() (now int64, keys int)
	// Due reports whether an advance to the given clock may expire a key.
	Due(clock int64) bool
	// Overdue reports whether more keys are due than the last advance has expired.
	Overdue() bool
}

// Clock advances the clock of one group whenever this member leads it and has keys with a TTL. It is
// safe for concurrent use.
type Clock struct {
	replica     *replica.Replica
	source      Source
	longAllowed func() bool

	// mu is held while an entry is handed to raft, so that the driver knows their order. It comes before appliedMu.
	mu     sync.Mutex
	driver driver
	now    func() time.Time // set by Run

	appliedMu sync.Mutex
	applied   position
	appliedAt time.Time
}

// New returns the Clock of a replica. longAllowed reports whether all members understand long advances.
func New(r *replica.Replica, st Source, longAllowed func() bool) *Clock {
	return &Clock{replica: r, source: st, longAllowed: longAllowed, driver: driver{due: st.Due}}
}

// Run proposes advances with send, measures time with now, and returns when ctx ends.
func (c *Clock) Run(ctx context.Context, send func(envelope.Envelope) error, now func() time.Time) {
	c.mu.Lock()
	c.driver.send, c.now = send, now
	c.mu.Unlock()
	for every := advanceEvery; ; {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(every):
		}
		every = c.step()
	}
}

// step proposes an advance if one is needed, and returns the interval until the next look.
func (c *Clock) step() time.Duration {
	longAllowed := c.longAllowed()
	c.mu.Lock()
	defer c.mu.Unlock()
	d, s := &c.driver, c.state()
	overdue := s.run && c.source.Overdue()
	d.mayRest = longAllowed && s.run && !overdue
	if now := c.now(); !overdue || !d.inFlight(s.clock) || now.Sub(d.last) >= advanceEvery {
		d.step(now, s)
		d.endStep(now, c.now())
	}
	if overdue {
		return overdueEvery
	}
	return advanceEvery
}

// Submit calls submit, which must hand one entry to raft without blocking. If the advance has a Step, it
// must be the first command of that entry.
func (c *Clock) Submit(submit func(advance envelope.Envelope) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := &c.driver
	if !d.mayCarry() {
		return d.pass(submit)
	}
	s, now := c.state(), c.now()
	err := d.carry(now, s, submit)
	d.endStep(now, c.now())
	return err
}

// Applied must be called when the store has been opened, has applied an entry, or has installed a snapshot.
func (c *Clock) Applied(raftIndex uint64) {
	clock, keys := c.source.Clock()
	c.appliedMu.Lock()
	defer c.appliedMu.Unlock()
	c.applied, c.appliedAt = position{index: raftIndex, clock: clock, moved: clock != c.applied.clock}, time.Time{}
	if keys > 0 {
		c.appliedAt = time.Now()
	}
}

// Estimate returns what the clock would show if it never rested. It works on any member, and is only for display.
func (c *Clock) Estimate() int64 {
	c.appliedMu.Lock()
	defer c.appliedMu.Unlock()
	if c.appliedAt.IsZero() {
		return c.applied.clock
	}
	return c.applied.clock + int64(min(time.Since(c.appliedAt), maxRest))
}

func (c *Clock) state() state {
	_, keys := c.source.Clock()
	leader, term, _ := c.replica.Leader()
	c.appliedMu.Lock()
	defer c.appliedMu.Unlock()
	return state{position: c.applied, term: term, run: leader == c.replica.Self && keys > 0}
}
