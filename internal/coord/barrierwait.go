package coord

import (
	"cmp"
	"context"
	"time"
)

// This file is how a waiter of a barrier learns that its round is complete.
//
// In a crowd of more than largeRound, an arrival does not wake all the others: the waiter that completes the round ends
// it. The others watch only the key "passed", and look again after lookPerWaiter for each of them, in case that waiter
// has died first.
//
// Each departure rewrites "passed" with the same value (see Barrier.Withdraw), so a crowd that times out would wake
// itself once for each of its waiters. Therefore only one waiter of a member watches, and wakes the others when the
// value changes. A client has nobody to share with. After one rewrite, it checks only the value until its next look.
const (
	largeRound    = 32
	lookPerWaiter = 10 * time.Millisecond

	// rewritePause is how long a client lets further rewrites gather after one that it has ignored.
	rewritePause = 250 * time.Millisecond
)

// barrierWaiter is the state of one call of Barrier.Wait. Its size does not depend on the crowd.
type barrierWaiter struct {
	Barrier
	until  time.Time
	shared *slot[roster]

	arrived uint64 // the token of its first place
	tried   *gate  // as it was when the waiter last tried to end a round

	watches    bool // in a member: it holds shared.first
	sawRewrite bool // in a client: its last look followed a write of "passed"
}

// barrierSight is the result of one look at a barrier.
type barrierSight struct {
	gate  gate
	index uint64
	moved <-chan struct{} // see roster
	crowd int             // the number of waiters' keys

	// Of the next round, unless the waiter has passed.
	complete, staysOpen bool
	last                uint64
	late                *IncompleteError // if the round is incomplete, and the time is over
}

// awaitRound returns nil when own may pass. Any waiter that sees a complete round ends it.
func (w *barrierWaiter) awaitRound(ctx context.Context, own *Place) error {
	w.arrived = cmp.Or(w.arrived, own.Token)
	defer w.stopWatching()
	for {
		s, err := w.look(ctx, own.Token)
		switch {
		case err != nil || s.gate.lets(own.Token):
			return err
		case s.complete:
			err = w.endRound(ctx, s)
		case s.late != nil:
			return s.late
		default:
			err = w.awaitOthers(ctx, own, s)
		}
		if err != nil {
			return err
		}
	}
}

// look reads the barrier with every change up to token, at which the waiter has joined.
func (w *barrierWaiter) look(ctx context.Context, token uint64) (barrierSight, error) {
	if !w.shared.busy.take(ctx, Forever) {
		return barrierSight{}, ctx.Err()
	}
	defer w.shared.busy.give()
	known := &w.shared.value
	err := known.update(ctx, w.Terms, token, false)
	// The attempt has changed the gate, or has failed because somebody else had. The changes may not show that yet, or
	// ever: a refresh has no event.
	if err == nil && w.inMember() && w.tried != nil && *w.tried == known.gate {
		err = known.update(ctx, w.Terms, token, true)
	}
	w.tried = nil
	s := barrierSight{gate: known.gate, index: known.waiters.Index, moved: known.moved, crowd: len(known.waiters.Nodes)}
	if err != nil || s.gate.lets(token) {
		return s, err
	}
	r := w.nextRound(known)
	s.complete, s.staysOpen, s.last = r.complete(), r.staysOpen, r.last
	if !s.complete && Passed(w.until) {
		s.late = w.incomplete(r, known.departedSince(w.arrived))
	}
	return s, nil
}

func (w *barrierWaiter) endRound(ctx context.Context, s barrierSight) error {
	w.tried = &s.gate
	if s.staysOpen {
		return w.Write(ctx, Op{Kind: Set, Key: child(w.Dir, OpenName)})
	}
	return w.setPassed(ctx, s.gate, s.last)
}

// awaitOthers returns nil when the round may be complete, or when the time is over.
func (w *barrierWaiter) awaitOthers(ctx context.Context, own *Place, s barrierSight) error {
	if err := own.stay(ctx); err != nil {
		return err
	}
	if s.crowd <= largeRound || s.staysOpen {
		return w.await(ctx, w.Dir, s.index, w.until)
	}
	nextLook := earliest(w.until, time.Now().Add(time.Duration(s.crowd)*lookPerWaiter))
	switch {
	case w.inMember() && !w.watches:
		return w.awaitWatcher(ctx, s, nextLook)
	case w.sawRewrite:
		w.sawRewrite = false
		return w.awaitGate(ctx, s, nextLook)
	}
	err := w.await(ctx, child(w.Dir, PassedName), s.index, nextLook)
	w.sawRewrite = !w.inMember() && !Passed(nextLook)
	return err
}

// awaitWatcher returns nil when another waiter has seen the gate move, when this one must watch, or at until.
func (w *barrierWaiter) awaitWatcher(ctx context.Context, s barrierSight, until time.Time) error {
	w.beforeWait()
	select {
	case w.shared.first <- struct{}{}:
		w.watches = true
	case <-s.moved:
	case <-time.After(time.Until(until)):
	case <-ctx.Done():
	}
	return ctx.Err()
}

func (w *barrierWaiter) stopWatching() {
	if w.watches {
		w.watches = false
		w.shared.first.give()
	}
}

// awaitGate returns nil when the gate differs from that of s, or at until.
func (w *barrierWaiter) awaitGate(ctx context.Context, s barrierSight, until time.Time) error {
	for index := s.index; ; {
		if err := w.await(ctx, child(w.Dir, PassedName), index, until); err != nil || Passed(until) {
			return err
		}
		now, readAt, err := w.readGate(ctx)
		if err != nil || now.differs(s.gate) {
			return err
		}
		index = readAt
		select {
		case <-time.After(min(rewritePause, time.Until(until))):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
