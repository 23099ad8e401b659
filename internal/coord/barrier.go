package coord

import (
	"context"
	"errors"
	"fmt"
	"maps"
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

// In a crowd of more than largeRound, an arrival does not wake all the others: the waiter that completes
// the round ends it. They look again after lookPerWaiter for each of them, in case it has died first.
const (
	largeRound    = 32
	lookPerWaiter = 10 * time.Millisecond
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
	seen := make(map[string]bool)
	for losses := 0; ; losses++ {
		own, err := b.Join(ctx, CountMarker+strconv.Itoa(b.Count))
		if err != nil {
			return err
		}
		if err = own.Err(); err == nil { // a repeated request may have lost its place
			err = own.While(ctx, func(ctx context.Context) error { return b.awaitRound(ctx, &own, until, seen) })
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

// awaitRound returns nil when own may pass. Any waiter that sees a complete round ends it. It adds
// the names that it sees to seen.
func (b Barrier) awaitRound(ctx context.Context, own *Place, until time.Time, seen map[string]bool) error {
	for {
		l, err := b.List(ctx, b.Dir, Read{Stale: true})
		if err != nil || hasPassed(l, own.Token) {
			return err
		}
		r := b.nextRound(l)
		maps.Copy(seen, r.names)
		switch {
		case r.complete() && r.staysOpen:
			err = b.Write(ctx, Op{Kind: Set, Key: child(b.Dir, OpenName)})
		case r.complete():
			err = b.setPassed(ctx, l, r.last)
		case Passed(until):
			return b.incomplete(r, seen)
		default:
			err = b.awaitOthers(ctx, own, r, l.Index, until)
		}
		if err != nil {
			return err
		}
	}
}

// awaitOthers returns nil when the round, which was read at index, may be complete, or at until.
func (b Barrier) awaitOthers(ctx context.Context, own *Place, r round, index uint64, until time.Time) error {
	if err := own.stay(ctx); err != nil {
		return err
	}
	if len(r.names) <= largeRound || r.staysOpen {
		return b.await(ctx, b.Dir, index, until)
	}
	next := time.Now().Add(time.Duration(len(r.names)) * lookPerWaiter)
	return b.await(ctx, child(b.Dir, PassedName), index, earliest(until, next))
}

// Withdraw settles whether a waiter that leaves has passed. Another may have listed its key and be
// about to end the round. Rewriting the key "passed" after the removal makes that attempt fail.
func (b Barrier) Withdraw(ctx context.Context, own Place) (passed bool, _ error) {
	if err := own.Release(ctx); err != nil {
		return false, err
	}
	l, err := b.List(ctx, b.Dir, Read{Stale: true})
	if err != nil {
		return false, err
	}
	if err := b.setPassed(ctx, l, passedIndex(l)); err != nil {
		return false, err
	}
	if l, err = b.List(ctx, b.Dir, Read{Stale: true}); err != nil {
		return false, err
	}
	if passed = hasPassed(l, own.Token); !passed && b.Once.given() {
		if err := b.Write(ctx, own.forget()); !b.cause(err).Gone() {
			return false, err
		}
	}
	return passed, nil
}

// setPassed writes the key "passed", unless somebody has done so since l. Either way it has changed.
func (b Barrier) setPassed(ctx context.Context, l Listing, index uint64) error {
	op := Op{Kind: Create, Key: child(b.Dir, PassedName), Value: strconv.FormatUint(index, 10)}
	if n := l.Find(PassedName); n != nil {
		op.Kind, op.PrevIndex = Update, n.Modified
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
