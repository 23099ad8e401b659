package rest

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/util/beat"
)

const (
	// quorumPatience is how long a request waits for a quorum if the member's copy is too old for it.
	quorumPatience = time.Second

	// MinRecheck is the shortest time between two checks for a request that waits.
	MinRecheck = 500 * time.Millisecond

	// keepInterval is the period of KeepFresh. It is less than a quarter of the default maxStale of 15 s, so requests
	// with that default start no reads on a healthy member.
	keepInterval = 3 * time.Second

	// keepPatience is how long KeepFresh waits for a confirmation. A later one would not satisfy the default maxStale.
	keepPatience = 15 * time.Second
)

// Freshness implements the parameter maxStale: it knows how old the member's copy of the keys may be. It learns
// that from KeepFresh, and from the quorum reads that requests start if they need more: one at a time. It is safe for
// concurrent use.
type Freshness struct {
	// Confirm makes a quorum read. It must return when the server closes.
	Confirm func() error
	// Advice, which may be empty, ends the text of a rejection.
	Advice string

	mu      sync.Mutex
	asOf    atomic.Pointer[time.Time] // see confirmed; written under mu
	reading chan struct{}             // closed when the current read ends; nil if there is none
}

// confirmed returns a time such that the copy has every change that was committed by then.
func (f *Freshness) confirmed() time.Time {
	if asOf := f.asOf.Load(); asOf != nil {
		return *asOf
	}
	return time.Time{}
}

// Require fails unless the copy has every change that is older than maxStale. Its rejection has Retry-After, so a
// gateway asks another member.
//
// A request that goes on waiting calls it again at recheck. That is well before the copy is too old, so that an
// election does not end the wait.
func (f *Freshness) Require(ctx context.Context, maxStale time.Duration) (recheck time.Time, _ error) {
	oldest := time.Now().Add(-maxStale)
	asOf, read := f.refresh(maxStale)
	if asOf.Before(oldest) {
		ctx, cancel := context.WithTimeout(ctx, quorumPatience)
		defer cancel()
		// The first read may have begun before oldest, but the second has not.
		for tries := 2; asOf.Before(oldest) && tries > 0 && ctx.Err() == nil; tries-- {
			select {
			case <-read:
				asOf, read = f.refresh(maxStale)
			case <-ctx.Done():
			}
		}
	}
	if asOf.Before(oldest) {
		return time.Time{}, apierror.Newf(apierror.Unavailable,
			"no quorum has confirmed this member's keys "+apierror.PhraseStale+" (%v); ask another member%s", maxStale, f.Advice).Retry(time.Second)
	}
	return time.Now().Add(max(asOf.Sub(oldest)/2, MinRecheck)), nil
}

// Refresh starts a read without waiting for it, unless a read is under way or the last is recent for maxStale.
func (f *Freshness) Refresh(maxStale time.Duration) { f.refresh(maxStale) }

// refresh is Refresh, and returns asOf, and the end of the current read or nil.
func (f *Freshness) refresh(maxStale time.Duration) (asOf time.Time, read <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reading == nil && time.Since(f.confirmed()) >= maxStale/4 {
		f.reading = make(chan struct{})
		go f.read()
	}
	return f.confirmed(), f.reading
}

func (f *Freshness) read() {
	begun := time.Now()
	err := f.Confirm()
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		f.confirmLocked(begun)
	}
	close(f.reading)
	f.reading = nil
}

func (f *Freshness) confirmLocked(asOf time.Time) {
	if asOf.After(f.confirmed()) {
		f.asOf.Store(&asOf)
	}
}

// KeepFresh confirms the copies regularly, until ctx ends. Otherwise the first request after a quiet time would have to
// wait for a quorum, and would fail during an election, however current the copy is. catchUp must return nil only once
// the member has applied all that was committed when it was called.
//
// The confirmations overlap. On a slow disk each takes several syncs, and one after another they would make the copy
// seem twice as old.
func KeepFresh(ctx context.Context, catchUp func(ctx context.Context, patience time.Duration) error, copies ...*Freshness) {
	confirm := func() {
		begun := time.Now()
		if catchUp(ctx, keepPatience) != nil {
			return
		}
		for _, f := range copies {
			f.mu.Lock()
			f.confirmLocked(begun)
			f.mu.Unlock()
		}
	}
	var confirmations sync.WaitGroup
	defer confirmations.Wait()
	for {
		confirmations.Go(confirm)
		select {
		case <-beat.Next(keepInterval):
		case <-ctx.Done():
			return
		}
	}
}

// WhileFresh calls wait with a context that ends as soon as the copy is older than maxStale, and then returns the error
// of Require. A maxStale of 0 accepts any age.
func (f *Freshness) WhileFresh(ctx context.Context, maxStale time.Duration, wait func(context.Context) error) error {
	if maxStale == 0 {
		return wait(ctx)
	}
	recheck, err := f.Require(ctx, maxStale)
	if err != nil {
		return err
	}
	fresh, end := context.WithCancelCause(ctx)
	defer end(nil)
	go func() {
		var stale error
		for stale == nil {
			select {
			case <-time.After(time.Until(recheck)):
				recheck, stale = f.Require(fresh, maxStale)
			case <-fresh.Done():
				return
			}
		}
		end(stale)
	}()
	err = wait(fresh)
	wentStale := fresh.Err() != nil && ctx.Err() == nil
	if err != nil && wentStale {
		return context.Cause(fresh)
	}
	return err
}
