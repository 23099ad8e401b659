package groupclock

import (
	"slices"
	"time"

	"github.com/witan-kv/witan/store/envelope"
)

const (
	// advanceEvery is the interval between short advances, and maxAdvance the longest of them. A timer
	// may be late by their difference before the clock loses time. The rest of a tick, logWait, is
	// the time that an advance may wait before it is in the log.
	advanceEvery = envelope.Tick * 2 / 5
	maxAdvance   = envelope.Tick * 4 / 5
	logWait      = envelope.Tick - maxAdvance

	// overdueEvery replaces advanceEvery while more keys are due than one advance expires. These extra
	// advances wait for the previous one, which leaves time for other writes.
	overdueEvery = advanceEvery / 5

	// An advance in flight counts as lost after twice the time that the last commit took, within these limits.
	// Raft reports no error for a proposal to a leader that steps down.
	minAdvanceTimeout, maxAdvanceTimeout = 2 * time.Second, 20 * time.Second

	// maxRest is the time after which a rest ends at the next beat. A leader that fails loses that time.
	maxRest = time.Second - advanceEvery/2
	// restAfter is how many advances in a row must succeed before the clock rests. Leaders that last only
	// for moments would otherwise log no time at all.
	restAfter = 20
	// minCarried is the shortest advance that a write carries. For writes in quicker succession, one advance
	// at each beat is cheaper.
	minCarried = 5 * time.Millisecond
)

// position describes the last entry that this replica has applied.
type position struct {
	index uint64
	clock int64 // after the entry
	moved bool  // the entry has moved the clock
}

// state is what the driver sees of its group. It must be read before the time that is passed with it.
type state struct {
	position
	term uint64
	run  bool // this member leads, and keys wait for the clock
}

// driver decides which advances to propose. It reads no clock, so tests can simulate it.
type driver struct {
	send    func(envelope.Envelope) error
	due     func(clock int64) bool // see Source
	mayRest bool

	term   uint64    // raft term for which the following fields are valid
	last   time.Time // the time up to here has been proposed or discarded
	base   int64     // the clock before the first advance in flight
	sent   []advance // in flight, oldest first
	streak int       // advances that have succeeded in a row
	passed bool      // an entry was submitted behind the last advance

	late   []advance     // were in flight at base when they timed out; see confirm
	commit time.Duration // how long the last applied advances were in flight
}

type advance struct {
	to    int64  // the clock after it
	after uint64 // envelope.Envelope.After
	at    time.Time
}

// inFlight reports whether the last advance has not been applied yet.
func (d *driver) inFlight(clock int64) bool { return len(d.sent) > 0 && d.tip() != clock }

// tip returns the clock after the advances in flight.
func (d *driver) tip() int64 {
	if n := len(d.sent); n > 0 {
		return d.sent[n-1].to
	}
	return d.base
}

// step proposes the time since the last advance, unless that can wait. It starts counting again if the
// clock need not run, the term has changed, or an advance has failed.
func (d *driver) step(now time.Time, s state) {
	if !d.confirm(now, s) || !d.canWait(now, s) && d.propose(now, s, d.send) != nil {
		if !s.run || s.term != d.term || s.clock != d.base {
			d.late = nil
		} else if len(d.late) == 0 {
			d.late = slices.Clone(d.sent)
		}
		d.term, d.last, d.base, d.sent, d.streak = s.term, now, s.clock, d.sent[:0], 0
	}
}

// canWait reports whether the next beat is soon enough for an advance.
func (d *driver) canWait(now time.Time, s state) bool {
	elapsed, limit := now.Sub(d.last), time.Duration(0)
	if d.resting(s) {
		limit = maxRest
	} else if d.mayCarry() {
		limit = advanceEvery / 4 // a write has just carried an advance, and a rest may begin when it is applied
	}
	return elapsed == 0 || elapsed < limit && !d.due(d.tip()+int64(elapsed))
}

// mayCarry is the part of resting that needs no look at the group.
func (d *driver) mayCarry() bool { return d.mayRest && d.streak >= restAfter && !d.passed }

// resting reports whether the log ends with the entry of the last advance, as far as this member knows.
func (d *driver) resting(s state) bool { return d.mayCarry() && len(d.sent) == 0 && s.moved }

// carry submits a write, with an advance if the clock has been resting.
func (d *driver) carry(now time.Time, s state, submit func(envelope.Envelope) error) error {
	if d.confirm(now, s) && d.resting(s) && now.Sub(d.last) >= minCarried {
		return d.propose(now, s, submit)
	}
	return d.pass(submit)
}

// pass submits a write without an advance.
func (d *driver) pass(submit func(envelope.Envelope) error) error {
	d.passed = true
	return submit(envelope.Envelope{})
}

// endStep discards the time of a proposal that took long, as in a process that was paused. A renewal may
// have passed its advance, so the next advance must not cover the same wait too.
func (d *driver) endStep(begun, now time.Time) {
	if d.last.Equal(begun) && now.Sub(begun) > logWait {
		d.last = now
	}
}

// propose sends one advance.
func (d *driver) propose(now time.Time, s state, send func(envelope.Envelope) error) error {
	e := envelope.Envelope{Clock: d.tip()}
	elapsed, limit := now.Sub(d.last), maxAdvance
	if elapsed > limit && d.resting(s) {
		e.After, limit = s.index, envelope.MaxStep
	}
	if elapsed > limit {
		// Avoid a round number. If the advances of two leaders led to the same clock value, one
		// leader would mistake the advance of the other for its own.
		elapsed = limit - time.Duration(now.UnixNano()%int64(time.Millisecond))
		d.streak = 0
	}
	e.Step = int64(elapsed)
	if err := send(e); err != nil {
		return err
	}
	d.sent = append(d.sent, advance{to: e.Clock + e.Step, after: e.After, at: now})
	d.last, d.passed = now, false
	return nil
}

// confirm removes the applied advances from d.sent, and reports whether counting can go on. It cannot if none
// of them explains the clock, if the oldest remaining one has failed, or if the local clock went back.
//
// A timeout cannot tell a lost advance from a slow commit. After a slow commit it is the new advances that the
// store ignores, because they start from the old clock. Starting again once more would repeat that for as long
// as the disks are slow. So the driver goes on behind the late advances when they are applied after all, and allows
// later advances more time. The time in between is lost, and so is all but the timeout of a stalled disk, during which
// no client could renew. No choice here can make a key early: each advance covers only the time just before it.
func (d *driver) confirm(now time.Time, s state) bool {
	if !s.run || s.term != d.term || now.Before(d.last) {
		return false
	}
	applied := func(a advance) bool { return a.to == s.clock }
	if slices.ContainsFunc(d.late, applied) {
		d.sent = d.late
	}
	if i := slices.IndexFunc(d.sent, applied); i >= 0 {
		d.late, d.commit = nil, now.Sub(d.sent[0].at)
		d.sent = d.sent[:copy(d.sent, d.sent[i+1:])]
		d.base, d.streak = s.clock, min(d.streak+i+1, restAfter)
	}
	timeout := min(max(2*d.commit, minAdvanceTimeout), maxAdvanceTimeout)
	return s.clock == d.base && (len(d.sent) == 0 || !d.sent[0].failed(now, timeout, s.index))
}

// failed reports whether an advance has timed out, or another entry has taken the place that it needs.
func (a advance) failed(now time.Time, timeout time.Duration, applied uint64) bool {
	return now.Sub(a.at) >= timeout || a.after != 0 && a.after != applied
}
