package recipe

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

func (f fixture) cyclic(count int, name string, expected ...string) CyclicBarrier {
	return CyclicBarrier{Client: f.client, Dir: f.dir, Count: count, TTL: longTTL, Name: name, Expected: expected}
}

// wantIncomplete looks at the barrier once.
func (f fixture) wantIncomplete(b CyclicBarrier, want *IncompleteError) {
	f.Helper()
	got, _ := errors.AsType[*IncompleteError](b.WaitUntil(f.ctx, time.Now()))
	f.wantEqual(got, want)
}

func testRounds(f fixture) {
	must(f.client.Set(f.ctx, f.dir+"/passed", "999999999999", nil)) // from another cluster
	const participants, rounds = 3, 4
	var (
		all      sync.WaitGroup
		mu       sync.Mutex
		arrivals [rounds]int
	)
	for range participants {
		all.Go(func() {
			for round := range rounds {
				mu.Lock()
				arrivals[round]++
				mu.Unlock()
				f.wantError(f.cyclic(participants, "").Wait(f.ctx), nil)
				mu.Lock()
				f.wantEqual(arrivals[round], participants)
				mu.Unlock()
			}
		})
	}
	all.Wait()
	f.wantIncomplete(f.cyclic(participants, "late"), &IncompleteError{Count: participants, Present: []string{"late"}})
	f.wantEqual(len(f.leaseKeys()), 0)
}

// Neither a second waiter of the same name, nor a stranger, nor a lower count stands in for an absentee.
func testAbsentee(f fixture) {
	ctx, leave := context.WithCancel(f.ctx)
	a := background(func() error { return f.cyclic(3, "a", "a", "b", "c").Wait(ctx) })
	f.awaitLeases(1)
	f.wantIncomplete(f.cyclic(2, "b"), &IncompleteError{Count: 3, Present: []string{"a", "b"}})
	defer must(terms(f.client, f.dir, longTTL, "stranger").Join(f.ctx, coord.CountMarker+"3")).Detach()
	f.wantIncomplete(f.cyclic(3, "a", "c", "b", "a"), &IncompleteError{Count: 3, Present: []string{"a"}, Missing: []string{"b", "c"}})
	leave()
	f.wantError(<-a, context.Canceled)
}

// A waiter gives up just when another has counted it. The other must not pass.
func testWithdrawal(f fixture) {
	b := f.cyclic(2, "a").rules()
	quitter := must(b.Join(f.ctx, coord.CountMarker+"2"))
	var once sync.Once
	slow := f.through(func(r *http.Request) (*http.Response, error) {
		if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, coord.PassedName) {
			once.Do(func() { f.wantEqual(must(b.Withdraw(f.ctx, quitter)), false) })
		}
		return http.DefaultTransport.RoundTrip(r)
	})
	f.wantIncomplete(slow.cyclic(2, "b"), &IncompleteError{Count: 2, Present: []string{"b"}, Left: []string{"a"}})

	// One that was counted has passed, even if its key has expired since.
	paused := must(b.Join(f.ctx, coord.CountMarker+"2"))
	f.wantError(f.cyclic(2, "b").Wait(f.ctx), nil)
	must(f.client.Delete(f.ctx, paused.Key, nil))
	f.wantEqual(must(b.Withdraw(f.ctx, paused)), true)

	must(f.client.Set(f.ctx, f.dir+"/passed", "", &client.SetOptions{Dir: true}))
	f.wantEqual(f.cyclic(1, "").Wait(f.ctx).Error(), f.dir+"/passed is a directory, but the barrier needs that key")
}

func testBothBarriers(f fixture) {
	wait := func() error { return f.barrier().Wait(f.ctx) }
	first, second := background(wait), background(wait)
	f.awaitLeases(2)
	f.wantError(f.cyclic(3, "").Wait(f.ctx), nil)
	f.wantError(errors.Join(<-first, <-second), nil)
	f.wantError(f.cyclic(3, "").Wait(f.ctx), nil) // it stays open
}
