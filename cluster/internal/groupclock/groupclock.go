// Package groupclock advances the replicated clock on which a group measures TTLs (docs/internals/design.md §5).
//
// The leader proposes the time that has passed, in small steps called advances. A key must never
// expire early, so the advances that follow an entry in the log may cover at most one envelope.Tick of
// the time before that entry. Therefore an advance is shorter than a tick, begins where the
// previous one ended, and is never sent again. It does not wait for the previous one: the duration
// of a slow commit would either be lost or be counted for keys that were written later.
//
// Each advance names the clock value that it starts from. If one is lost, or an advance of another
// leader comes between, the store ignores the following ones and the leader starts counting again.
package groupclock

import (
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/internal/beat"
	"github.com/witan-kv/witan/internal/envelope"
)

const (
	// advanceEvery is the interval between advances, and maxAdvance the longest advance. A timer
	// may be late by their difference before the clock loses time. The rest of a tick, logWait, is
	// the time that an advance may wait before it is in the log.
	advanceEvery = envelope.Tick * 2 / 5
	maxAdvance   = envelope.Tick * 4 / 5
	logWait      = envelope.Tick - maxAdvance
)

// overdueEvery replaces advanceEvery while more keys are due than one advance expires. These extra
// advances wait for the previous one, which leaves time for other writes.
const overdueEvery = advanceEvery / 5

// advanceTimeout is the time after which an advance in flight counts as lost. Raft reports no error
// for a proposal to a leader that steps down.
const advanceTimeout = 2 * time.Second

// driver decides which advances to propose. It reads no clock, so tests can simulate it.
type driver struct {
	send func(envelope.Envelope) error
	term uint64    // raft term for which the other fields are valid
	last time.Time // the time up to here has been proposed or discarded
	base int64     // the clock before the first advance in flight
	sent []advance // in flight, oldest first
}

type advance struct {
	to int64 // the clock after it
	at time.Time
}

// Source is the state machine that holds the clock.
type Source interface {
	// Clock returns the clock in nanoseconds, and how many keys wait for it.
	Clock() (now int64, keys int)
	// Overdue reports whether more keys are due than the last advance has expired.
	Overdue() bool
}

// Run advances the clock of a group whenever this member leads it and st has keys with a TTL. It
// proposes with send, measures time with now, and returns when ctx ends.
func Run(ctx context.Context, r *replica.Replica, st Source, send func(envelope.Envelope) error, now func() time.Time) {
	every := advanceEvery
	d := driver{send: send}
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(every):
		}
		clock, keys := st.Clock()
		leader, term, _ := r.Leader()
		leading := leader == r.Self
		overdue := leading && st.Overdue()
		if overdue && d.inFlight(clock) && now().Sub(d.last) < advanceEvery {
			continue
		}
		d.step(now(), clock, term, leading && keys > 0)
		d.endStep(now())
		if every = advanceEvery; overdue {
			every = overdueEvery
		}
	}
}

// inFlight reports whether the last advance has not been applied yet.
func (d *driver) inFlight(clock int64) bool {
	return len(d.sent) > 0 && d.sent[len(d.sent)-1].to != clock
}

// step proposes the time since the previous step. It starts counting again if run is false, the
// term has changed, or an advance has failed.
func (d *driver) step(now time.Time, clock int64, term uint64, run bool) {
	if !run || term != d.term || !d.confirm(now, clock) || !d.propose(now, clock) {
		d.term, d.last, d.base, d.sent = term, now, clock, d.sent[:0]
	}
}

// endStep discards the time of a step that took long, as in a process that was paused. A renewal may
// have passed the advance of that step, so the next advance must not cover the same wait too.
func (d *driver) endStep(now time.Time) {
	if now.Sub(d.last) > logWait {
		d.last = now
	}
}

// propose sends one advance. It returns false if no time has passed or raft rejects the proposal.
func (d *driver) propose(now time.Time, clock int64) bool {
	from := clock
	if n := len(d.sent); n > 0 {
		from = d.sent[n-1].to
	}
	elapsed := now.Sub(d.last)
	if elapsed <= 0 {
		return false // the local clock went back; the store rejects a negative step
	}
	if elapsed > maxAdvance {
		// Avoid a round number. If the advances of two leaders led to the same clock value, one
		// leader would mistake the advance of the other for its own.
		elapsed = maxAdvance - time.Duration(now.UnixNano()%int64(time.Millisecond))
	}
	if d.send(envelope.Envelope{Clock: from, Step: int64(elapsed)}) != nil {
		return false
	}
	d.sent = append(d.sent, advance{from + int64(elapsed), now})
	d.last = now
	return true
}

// confirm removes the applied advances from d.sent. It returns false if none of them explains the
// value of clock, or if the oldest remaining one has timed out.
func (d *driver) confirm(now time.Time, clock int64) bool {
	if i := slices.IndexFunc(d.sent, func(a advance) bool { return a.to == clock }); i >= 0 {
		d.sent = d.sent[:copy(d.sent, d.sent[i+1:])]
		d.base = clock
	}
	return clock == d.base && (len(d.sent) == 0 || now.Sub(d.sent[0].at) < advanceTimeout)
}
