package recipe

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func (f fixture) semaphore(limit int) Semaphore {
	return Semaphore{Client: f.client, Dir: f.dir, Limit: limit, TTL: longTTL}
}

// One holder stays while the waiters take the other place in turn. Only the first watches the directory.
func testSemaphore(f fixture) {
	f.wantEqual(errorOf(f.semaphore(0).Acquire(f.ctx)) != nil, true)
	stays, leaves := must(f.semaphore(2).TryAcquire(f.ctx)), must(f.semaphore(2).TryAcquire(f.ctx))
	defer stays.Detach()
	f.wantError(errorOf(f.semaphore(2).TryAcquire(f.ctx)), ErrLocked)

	var waiters []<-chan *Lease
	for i := range 3 {
		var watchesDir, watchesOther atomic.Bool
		observed := f.through(func(r *http.Request) (*http.Response, error) {
			if query := r.URL.Query(); query.Has("wait") && query.Get("recursive") == "true" {
				watchesOther.Store(strings.Contains(r.URL.Path, ".limit-"))
				watchesDir.Store(!watchesOther.Load())
			}
			return http.DefaultTransport.RoundTrip(r)
		})
		waiters = append(waiters, background(func() *Lease { return must(observed.semaphore(2).Acquire(f.ctx)) }))
		binaries.Eventually(f, fmt.Sprint("waiter ", i, " watches"), func() bool { return watchesDir.Load() || watchesOther.Load() })
		f.wantEqual(watchesDir.Load(), i == 0)
	}
	f.wantError(leaves.Release(f.ctx), nil)
	first := <-waiters[0]
	defer first.Detach()
	f.wantEqual(len(waiters[1])+len(waiters[2]), 0)

	// The second waiter has watched the first, which now stays.
	f.wantError(stays.Release(f.ctx), nil)
	second := <-waiters[1]
	f.wantEqual(len(waiters[2]), 0)
	f.wantError(second.Release(f.ctx), nil)
	f.wantError((<-waiters[2]).Release(f.ctx), nil)
	f.wantError(first.Err(), nil)
}

// A plain lock shares with nobody, and those that come later do not overtake it.
func testMixedLimits(f fixture) {
	shared := must(f.semaphore(3).Acquire(f.ctx))
	plain := background(func() *Lease { return must(f.lock().Acquire(f.ctx)) })
	f.awaitLeases(2)
	f.wantError(errorOf(f.semaphore(3).TryAcquire(f.ctx)), ErrLocked)
	f.wantEqual(len(plain), 0)
	f.wantError(shared.Release(f.ctx), nil)
	defer (<-plain).Detach()
	f.wantError(errorOf(f.semaphore(3).TryAcquire(f.ctx)), ErrLocked)
}
