package recipe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

const (
	// countMarker precedes a waiter's Count in the name of its key. A waiter of a Barrier has none.
	countMarker = ".count-"
	// passedName is the key that holds the CreatedIndex of the last waiter that was let through.
	passedName = "passed"
)

// CyclicBarrier holds processes back until Count of them wait at the same time.
// It lets those through and closes again, so one Dir serves round after round.
//
// Waiters that disagree about Count wait for the highest. One that has died
// counts until its TTL is over. One that is paused for longer stops counting,
// and passes later if a round has ended meanwhile. A round that includes a waiter
// of a [Barrier] leaves Dir open for good, as that expects.
type CyclicBarrier struct {
	Client   *client.Client
	Dir      string
	Count    int
	TTL      time.Duration
	Name     string   // optional: waiters with the same name count as one, so a restart does not count twice
	Expected []string // optional: only waiters with these names count. Give all waiters the same
}

// IncompleteError says that a round of a [CyclicBarrier] was not complete in time. The names
// are sorted. A waiter without a name appears under that of its key.
type IncompleteError struct {
	Count   int      // how many are needed
	Present []string // who was waiting at the end, the caller included
	Left    []string // who was seen waiting, but gave up or died
	Missing []string // who is expected and was never seen
}

func (e *IncompleteError) Error() string {
	return fmt.Sprintf("%d of %d are at the barrier", len(e.Present), e.Count)
}

// Wait returns nil when the caller's round is complete.
func (b CyclicBarrier) Wait(ctx context.Context) error { return b.WaitUntil(ctx, time.Time{}) }

// WaitUntil is like Wait, but gives up with an [*IncompleteError] at the deadline, unless that is
// zero. No round counts a waiter that has given up. It looks once even if the deadline is over, and
// only ctx limits its requests.
func (b CyclicBarrier) WaitUntil(ctx context.Context, deadline time.Time) error {
	if err := b.validate(); err != nil {
		return err
	}
	seen := make(map[string]bool)
	for {
		lease, err := join(ctx, b.Client, b.Dir, countMarker+strconv.Itoa(b.Count), b.TTL, b.Name)
		if err != nil {
			return err
		}
		err = lease.while(ctx, func(ctx context.Context) error { return b.awaitRound(ctx, lease.token, deadline, seen) })
		lease.abort(ctx)
		if _, late := errors.AsType[*IncompleteError](err); !late && !errors.Is(err, ErrLost) {
			return err
		}
		if passed, err := b.withdraw(ctx, lease); passed || err != nil {
			return err
		}
		if !errors.Is(err, ErrLost) {
			return err
		}
	}
}

func (b CyclicBarrier) validate() error {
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
	case !slices.Contains(b.Expected, b.Name):
		return fmt.Errorf("the name %q is not among the expected ones", b.Name)
	}
	return nil
}

// awaitRound returns nil when the waiter that joined at the index token may pass. Any waiter
// that sees a complete round ends it. It adds the names that it sees to seen.
func (b CyclicBarrier) awaitRound(ctx context.Context, token uint64, deadline time.Time, seen map[string]bool) error {
	patience, cancel := ctx, context.CancelFunc(func() {})
	if !deadline.IsZero() {
		patience, cancel = context.WithDeadline(ctx, deadline)
	}
	defer cancel()
	for {
		l, err := list(ctx, b.Client, b.Dir)
		if err != nil || hasPassed(l, token) {
			return err
		}
		r := b.nextRound(l)
		maps.Copy(seen, r.names)
		switch {
		case r.complete() && r.staysOpen:
			_, err = retry(ctx, func() (*client.Response, error) {
				return b.Client.Set(ctx, path.Join("/", b.Dir, openName), "", nil)
			})
		case r.complete():
			err = b.setPassed(ctx, l, r.last)
		case patience.Err() != nil:
			return b.incomplete(r, seen)
		default:
			if err = b.Client.AwaitChange(patience, b.Dir, l.index); patience.Err() != nil {
				err = nil // look a last time
			}
		}
		if err != nil {
			return err
		}
	}
}

// withdraw settles whether a waiter that leaves has passed. Another may have listed its key and be
// about to end the round. Rewriting the key "passed" after the removal makes that attempt fail.
func (b CyclicBarrier) withdraw(ctx context.Context, lease *Lease) (passed bool, _ error) {
	if err := lease.Release(ctx); err != nil {
		return false, err
	}
	l, err := list(ctx, b.Client, b.Dir)
	if err != nil {
		return false, err
	}
	if err := b.setPassed(ctx, l, passedIndex(l)); err != nil {
		return false, err
	}
	l, err = list(ctx, b.Client, b.Dir)
	return hasPassed(l, lease.token), err
}

// setPassed writes the key "passed", unless somebody has done so since l. Either way it has changed.
func (b CyclicBarrier) setPassed(ctx context.Context, l listing, index uint64) error {
	opts := &client.SetOptions{PrevExist: new(false)}
	if n := l.find(passedName); n != nil {
		opts = &client.SetOptions{PrevIndex: n.ModifiedIndex}
	}
	key := path.Join("/", b.Dir, passedName)
	_, err := retry(ctx, func() (*client.Response, error) { return b.Client.Set(ctx, key, strconv.FormatUint(index, 10), opts) })
	if errors.Is(err, client.ErrKeyExists) {
		// No listing shows a directory, so waiters would try for ever.
		if r, err := b.Client.Get(ctx, key, nil); err == nil && r.Node.Dir {
			return fmt.Errorf("%s is a directory, but the barrier needs that key", key)
		}
		return nil
	}
	if isGone(err) {
		return nil
	}
	return err
}
