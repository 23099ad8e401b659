package recipe

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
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

func (e *IncompleteError) Error() string { return (*coord.IncompleteError)(e).Error() }

// Wait returns nil when the caller's round is complete.
func (b CyclicBarrier) Wait(ctx context.Context) error { return b.WaitUntil(ctx, time.Time{}) }

// WaitUntil is like Wait, but gives up with an [*IncompleteError] at the deadline, unless that is
// zero. No round counts a waiter that has given up. It looks once even if the deadline is over, and
// only ctx limits its requests.
func (b CyclicBarrier) WaitUntil(ctx context.Context, deadline time.Time) error {
	// If the response to its arrival is lost, the others may pass on this waiter's account. The idempotency record lets
	// it follow them, where a second arrival would wait for the next round.
	recorded := b.rules()
	recorded.Once = newOnce()
	err := recorded.Wait(ctx, deadline)
	if rejectsRecord(err) {
		err = b.rules().Wait(ctx, deadline)
	}
	if late, ok := errors.AsType[*coord.IncompleteError](err); ok {
		return (*IncompleteError)(late)
	}
	return err
}

func (b CyclicBarrier) rules() coord.Barrier {
	return coord.Barrier{Terms: terms(b.Client, b.Dir, b.TTL, b.Name), Count: b.Count, Expected: b.Expected}
}
