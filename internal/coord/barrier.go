package coord

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

const (
	// CountMarker precedes a waiter's Count in the name of its key. A waiter of a one-time barrier has none.
	CountMarker = ".count-"
	// PassedName is the key that holds the index of creation of the last waiter that was let through.
	PassedName = "passed"
	// OpenName is the key that keeps a one-time barrier open.
	OpenName = "open"
)

// Barrier holds waiters back until Count of them wait at the same time. It lets those through and closes
// again. Value is the waiter's name: waiters with the same name count as one.
type Barrier struct {
	Terms
	Count    int
	Expected []string // optional: only waiters with these names count
}

// IncompleteError says that a round was not complete in time. The names are sorted.
type IncompleteError struct {
	Count   int      // how many are needed
	Present []string // who was waiting at the end, the caller included
	Left    []string // who was seen waiting, but gave up or died
	Missing []string // who is expected and was never seen
}

func (e *IncompleteError) Error() string {
	return fmt.Sprintf("%d of %d are at the barrier", len(e.Present), e.Count)
}

// Validate returns why the barrier could never open for this waiter, or nil.
func (b Barrier) Validate() error {
	expected := len(slices.Compact(slices.Sorted(slices.Values(b.Expected))))
	switch {
	case b.Count < 1:
		return fmt.Errorf("a count of %d is too low; the least is 1", b.Count)
	case expected == 0:
		return nil
	case slices.Contains(b.Expected, ""):
		return errors.New("an expected name is empty")
	case expected < b.Count:
		return fmt.Errorf("the barrier would never open: the count is %d, but the number of expected names is %d", b.Count, expected)
	case !slices.Contains(b.Expected, b.Value):
		return fmt.Errorf("the name %q is not among the expected ones", b.Value)
	}
	return nil
}

// Wait returns nil when the caller's round is complete, or an *IncompleteError at until. No round counts
// a waiter that has got that error. The record of a Once stays unless the waiter is known not to have passed.
func (b Barrier) Wait(ctx context.Context, until time.Time) error {
	if err := b.Validate(); err != nil {
		return err
	}
	w := &barrierWaiter{Barrier: b, until: until, shared: newSlot[roster]()}
	if b.inMember() {
		w.shared = b.Local.barriers.enter(b.Dir)
		defer b.Local.barriers.leave(b.Dir, 0)
	}
	for losses := 0; ; losses++ {
		own, err := b.Join(ctx, CountMarker+strconv.Itoa(b.Count))
		if err != nil {
			return err
		}
		if err = own.Err(); err == nil { // a repeated request may have lost its place
			err = own.While(ctx, func(ctx context.Context) error { return w.awaitRound(ctx, &own) })
		}
		if ctx.Err() != nil && b.Once.given() {
			b.abandon(ctx, own)
			return err
		}
		own.Abort(ctx)
		if _, late := errors.AsType[*IncompleteError](err); !late && !errors.Is(err, ErrLost) {
			return err
		}
		if passed, err := b.Withdraw(ctx, own); passed || err != nil {
			return err
		}
		if !b.rejoins(err, losses, until) {
			return err
		}
	}
}

// abandon withdraws a request with a Once whose client has left, or a repeat would count itself into
// any later round. It leaves the place to a repeat that has come already.
func (b Barrier) abandon(ctx context.Context, own Place) {
	ctx, cancel := own.cleanupContext(ctx)
	defer cancel()
	if own.Detach(); !own.superseded(ctx) {
		_, _ = b.Withdraw(ctx, own)
	}
}

// Withdraw settles whether a waiter that leaves has passed. Another may have listed its key and be
// about to end the round. Rewriting the key "passed" after the removal makes that attempt fail.
func (b Barrier) Withdraw(ctx context.Context, own Place) (passed bool, _ error) {
	if err := own.Release(ctx); err != nil {
		return false, err
	}
	g, _, err := b.readGate(ctx)
	if err != nil {
		return false, err
	}
	if err := b.setPassed(ctx, g, g.passedIndex()); err != nil {
		return false, err
	}
	if g, _, err = b.readGate(ctx); err != nil {
		return false, err
	}
	if passed = g.lets(own.Token); !passed && b.Once.given() {
		if err := b.Write(ctx, own.forget()); !b.cause(err).Gone() {
			return false, err
		}
	}
	return passed, nil
}

// readGate reads the gate without the waiters, and returns the index at which it has read the key "passed".
func (b Barrier) readGate(ctx context.Context) (g gate, index uint64, _ error) {
	passed, err := b.Get(ctx, child(b.Dir, PassedName), Read{Limit: 1, Stale: true})
	if err != nil {
		return gate{}, 0, err
	}
	if !passed.Node.Dir {
		g.passed = passed.Node
	}
	open, err := b.Get(ctx, child(b.Dir, OpenName), Read{Limit: 1, Stale: true})
	g.isOpen = open.Found && !open.Node.Dir
	return g, passed.Index, err
}

// setPassed writes the key "passed", unless somebody has done so since g was read. Either way it has changed.
func (b Barrier) setPassed(ctx context.Context, g gate, index uint64) error {
	op := Op{Kind: Create, Key: child(b.Dir, PassedName), Value: strconv.FormatUint(index, 10)}
	if g.passed.Key != "" {
		op.Kind, op.PrevIndex = Update, g.passed.Modified
	}
	err := b.Write(ctx, op)
	c := b.cause(err)
	if c.Reason == Exists { // no listing shows a directory, so waiters would try for ever
		if page, err := b.Keys.Get(ctx, op.Key, Read{Limit: 1, Stale: true}); err == nil && page.Node.Dir {
			return &InTheWayError{fmt.Sprintf("%s is a directory, but the barrier needs that key", op.Key)}
		}
	}
	if c.conflict() {
		return nil
	}
	return err
}

// InTheWayError says that a key which the rules did not write keeps them from working.
type InTheWayError struct{ text string }

func (e *InTheWayError) Error() string { return e.text }
