package recipe

import (
	"context"
	"fmt"
	"io"
	"iter"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client"
)

func TestRecipes(t *testing.T) {
	endpoint := binaries.Start(t, "--groups", "4").URL
	testRecipes(t, endpoint)
	t.Run("guard", func(t *testing.T) { testGuard(newFixture(t, endpoint)) })
	t.Run("tries", func(t *testing.T) { testTries(t, endpoint) })
	t.Run("copies", func(t *testing.T) { testIDsAboveIndex(newFixture(t, endpoint)) })
	t.Run("costs", func(t *testing.T) { testCosts(t, endpoint) })
}

func testRecipes(t *testing.T, endpoint string) {
	for name, test := range map[string]func(fixture){
		"exclusion": testExclusion, "lost place": testLostPlace, "partition": testPartition, "renewal": testRenewal,
		"cancellation": testCancellation, "lost answers": testLostAnswers, "election": testElection,
		"claims": testClaims, "unclaimable": testUnclaimable, "workers": testWorkers, "barrier": testBarrier, "registry": testRegistry,
		"semaphore": testSemaphore, "mixed limits": testMixedLimits,
		"rounds": testRounds, "absentee": testAbsentee, "withdrawal": testWithdrawal, "both barriers": testBothBarriers,
		"attributes": testAttributes,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newFixture(t, endpoint))
		})
	}
}

func testExclusion(f fixture) {
	var contenders sync.WaitGroup
	var newest atomic.Uint64
	for range 20 {
		contenders.Go(func() {
			lease := must(f.lock().Acquire(f.ctx))
			f.wantEqual(newest.Swap(lease.Token()) < lease.Token(), true)
			f.wantError(errorOf(f.lock().TryAcquire(f.ctx)), ErrLocked)
			f.wantEqual(newest.Load(), lease.Token())
			f.wantError(lease.Release(f.ctx), nil)
			f.wantError(lease.Err(), ErrReleased)
		})
	}
	contenders.Wait()
	f.wantEqual(len(f.leaseKeys()), 0)
}

func testGuard(f fixture) {
	write := client.Op{Op: client.OpSet, Key: f.dir + "/data"}
	old := must(f.lock().Acquire(f.ctx))
	f.wantError(errorOf(f.client.Batch(f.ctx, old.Guard(), write)), nil)
	must(f.client.Delete(f.ctx, old.Key(), nil))
	defer must(f.lock().Acquire(f.ctx)).Detach()
	f.wantError(errorOf(f.client.Batch(f.ctx, old.Guard(), write)), client.ErrKeyNotFound)
}

// A lease outlives its TTL. A busy machine may need several attempts, with longer TTLs.
func testRenewal(f fixture) {
	lock := f.lock()
	lock.TTL = 0
	binaries.Eventually(f, "a lease is renewed", func() bool {
		lock.TTL += time.Second
		lease := must(lock.Acquire(f.ctx))
		defer lease.held.Abort(f.ctx)
		return ctxtime.Sleep(lease.Context(), lock.TTL*3/2)
	})
}

// Deleting a key stands for its expiry while the owner is paused.
func testLostPlace(f fixture) {
	holder := must(f.lock().Acquire(f.ctx))
	waiter := background(func() *Lease { return must(f.lock().Acquire(f.ctx)) })
	f.awaitLeases(2)
	must(f.client.Delete(f.ctx, must(list(f.ctx, f.client, f.dir)).Nodes[1].Key, nil))
	f.awaitLeases(2)
	f.wantEqual(len(waiter), 0)

	must(f.client.Delete(f.ctx, holder.Key(), nil))
	<-holder.Context().Done()
	f.wantError(holder.Err(), ErrLost)
	next := <-waiter
	defer next.Detach()
	f.wantError(holder.Release(f.ctx), nil)
	f.wantEqual(f.leaseKeys(), []string{next.Key()})
}

// A holder that is cut off knows of its loss before another one gets the lock.
func testPartition(f fixture) {
	var renewals atomic.Int32
	lock := f.through(func(r *http.Request) (*http.Response, error) {
		query := r.URL.Query()
		if query.Has("wait") || query.Get("prevExist") == "true" && renewals.Add(1) > 1 {
			<-r.Context().Done()
			return nil, r.Context().Err()
		}
		return http.DefaultTransport.RoundTrip(r)
	}).lock()
	lock.TTL = time.Second
	holder := must(lock.Acquire(f.ctx))
	defer must(f.lock().Acquire(f.ctx)).Detach()
	f.wantError(holder.Err(), ErrLost)
}

// A call whose context ends before or while it creates its key leaves no key behind.
func testCancellation(f fixture) {
	must(f.queue().Push(f.ctx, "job"))
	for _, call := range []func(context.Context, fixture){
		func(ctx context.Context, f fixture) { f.wantError(errorOf(f.lock().Acquire(ctx)), context.Canceled) },
		func(ctx context.Context, f fixture) { f.wantError(errorOf(f.queue().Pop(ctx)), context.Canceled) },
		func(ctx context.Context, f fixture) { f.wantError(f.barrier().Wait(ctx), context.Canceled) },
		func(ctx context.Context, f fixture) { f.wantError(f.registry().Register(ctx, "a:1"), nil) },
	} {
		ctx, cancel := context.WithCancel(f.ctx)
		writes := 0
		cancelling := f.through(func(r *http.Request) (*http.Response, error) {
			if r.Method == http.MethodPut {
				writes++
				cancel()
				f.wantError(r.Context().Err(), nil)
			}
			return http.DefaultTransport.RoundTrip(r)
		})
		call(ctx, cancelling)
		call(ctx, cancelling)
		f.wantEqual(writes, 1)
		f.wantEqual(len(f.leaseKeys()), 0)
	}
}

// Whichever write loses its response, a client must not end up waiting for its own key.
func testLostAnswers(f fixture) {
	for lost := range int32(6) {
		var writes atomic.Int32
		lossy := f.through(func(r *http.Request) (*http.Response, error) {
			resp, err := http.DefaultTransport.RoundTrip(r)
			if err == nil && r.Method != http.MethodGet && writes.Add(1) == lost+1 {
				_ = resp.Body.Close()
				return nil, io.ErrUnexpectedEOF
			}
			return resp, err
		})
		f.wantError(must(lossy.lock().TryAcquire(f.ctx)).Release(f.ctx), nil)
		must(f.queue().Push(f.ctx, "job"))
		f.wantError(must(lossy.queue().TryPop(f.ctx)).Ack(f.ctx), nil)
		f.wantEqual(len(f.leaseKeys()), 0)
	}
}

func testElection(f fixture) {
	election := Election{Client: f.client, Dir: f.dir, TTL: longTTL}
	next, stop := iter.Pull2(election.Observe(f.ctx))
	defer stop()
	wantLeader := func(want Leader) {
		f.Helper()
		got, err, _ := next()
		f.wantEqual(must(got, err), want)
		f.wantEqual(must(election.Leader(f.ctx)), want)
	}
	wantLeader(Leader{})
	a := must(election.Campaign(f.ctx, "a"))
	candidate := background(func() *Lease { return must(election.Campaign(f.ctx, "b")) })
	f.awaitLeases(2)
	wantLeader(Leader{"a", a.Token()})
	f.wantError(a.Release(f.ctx), nil)
	b := <-candidate
	wantLeader(Leader{"b", b.Token()})
	f.wantError(b.Release(f.ctx), nil)
	wantLeader(Leader{})
}

func testClaims(f fixture) {
	q := f.queue()
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)
	must(q.Push(f.ctx, "1"))
	must(q.Push(f.ctx, "2"))
	stale, second := must(q.Pop(f.ctx)), must(q.Pop(f.ctx))
	f.wantEqual(stale.Value+second.Value, "12")
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)

	waiter := background(func() *Job { return must(q.Pop(f.ctx)) })
	must(f.client.Delete(f.ctx, stale.Key(), nil))
	again := <-waiter
	f.wantEqual(again.ID == stale.ID && again.Token() > stale.Token(), true)
	f.wantError(stale.Ack(f.ctx), ErrLost)
	f.wantError(stale.Release(f.ctx), nil)
	f.wantError(again.Ack(f.ctx), nil)

	f.wantError(second.Release(f.ctx), nil)
	f.wantError(must(q.TryPop(f.ctx)).Ack(f.ctx), nil)
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)
}

// Jobs that can never be claimed do not keep a worker from those behind them.
func testUnclaimable(f fixture) {
	q := f.queue()
	for range 2 {
		must(f.client.Set(f.ctx, q.claimKey(must(q.Push(f.ctx, "blocked"))), "", &client.SetOptions{Dir: true}))
	}
	must(q.Push(f.ctx, "free"))
	job := must(q.TryPop(f.ctx))
	f.wantEqual(job.Value, "free")
	f.wantError(job.Ack(f.ctx), nil)
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)
}

func testWorkers(f fixture) {
	const workers, each = 4, 8
	done := make(chan string)
	for range workers {
		go func() {
			for range each {
				job := must(f.queue().Pop(f.ctx))
				f.wantError(job.Ack(f.ctx), nil)
				done <- job.ID
			}
		}()
	}
	var pushed, popped []string
	for i := range workers * each {
		pushed = append(pushed, must(f.queue().Push(f.ctx, fmt.Sprint(i))))
	}
	for range pushed {
		popped = append(popped, <-done)
	}
	slices.Sort(popped)
	f.wantEqual(popped, pushed)
}

func testBarrier(f fixture) {
	wait := func() error { return f.barrier().Wait(f.ctx) }
	first, second := background(wait), background(wait)
	f.awaitLeases(2)
	f.wantEqual(len(first)+len(second), 0)
	f.wantError(wait(), nil)
	f.wantError(<-first, nil)
	f.wantError(<-second, nil)
	f.wantError(wait(), nil) // it stays open
}

func testRegistry(f fixture) {
	next, stop := iter.Pull2(f.registry().Watch(f.ctx))
	defer stop()
	wantListed := func(want ...string) {
		f.Helper()
		got, err, _ := next()
		f.wantEqual(fmt.Sprint(must(got, err)), fmt.Sprint(want))
	}
	wantListed()
	ctx, leave := context.WithCancel(f.ctx)
	left := background(func() error { return f.registry().Register(ctx, "http://a:1/") })
	wantListed("http://a:1/")
	must(f.client.Delete(f.ctx, f.dir, &client.DeleteOptions{Recursive: true}))
	f.awaitLeases(1)
	leave()
	f.wantError(<-left, nil)
	wantListed()
}
