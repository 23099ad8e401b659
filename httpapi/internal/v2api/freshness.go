package v2api

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

const (
	// quorumPatience is how long a request waits for a quorum if the member's copy is too old for it.
	quorumPatience = time.Second

	// minRecheck is the shortest time between two checks for a request that waits.
	minRecheck = 500 * time.Millisecond
)

// Freshness implements the parameter maxStale: it knows how old the member's copy of the keys may be. It learns
// that from quorum reads, which requests start: one at a time, and none while nobody asks. It is safe for concurrent use.
type Freshness struct {
	// Confirm makes a quorum read. It must return when the server closes.
	Confirm func() error

	mu      sync.Mutex
	asOf    time.Time     // the copy has every change that was committed by then
	reading chan struct{} // closed when the current read ends; nil if there is none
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
			"no quorum has confirmed this member's keys within maxStale (%v); ask another member", maxStale).Retry(time.Second)
	}
	return time.Now().Add(max(asOf.Sub(oldest)/2, minRecheck)), nil
}

// refresh starts a read, unless a read is under way or the last is recent. It returns asOf, and the end of the
// current read or nil.
func (f *Freshness) refresh(maxStale time.Duration) (asOf time.Time, read <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reading == nil && time.Since(f.asOf) >= min(maxStale/8, time.Second) {
		f.reading = make(chan struct{})
		go f.read()
	}
	return f.asOf, f.reading
}

func (f *Freshness) read() {
	begun := time.Now()
	err := f.Confirm()
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		f.asOf = begun
	}
	close(f.reading)
	f.reading = nil
}
