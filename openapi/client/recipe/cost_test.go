package recipe

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

// testCosts counts requests and the nodes in their answers. It needs witan's pages and batches.
func testCosts(t *testing.T, endpoint string) {
	for name, test := range map[string]func(fixture){
		"job": testJobCost, "lock": testLockCost, "lost race": testLostRaceCost, "observer": testObserverCost,
		"claimed": testCostBesideClaims, "departures": testCostOfDepartures,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newFixture(t, endpoint))
		})
	}
}

// cost is what calls have asked of the server. Watches are left out: a lease starts one in the
// background, which may or may not be sent before the lease ends.
type cost struct{ Requests, Nodes int }

// costOf runs calls, which make one request at a time, and returns their cost.
func (f fixture) costOf(calls func(fixture)) (c cost) {
	calls(f.through(func(r *http.Request) (*http.Response, error) {
		resp, err := http.DefaultTransport.RoundTrip(r)
		if err != nil || r.URL.Query().Has("wait") || !strings.HasPrefix(r.URL.Path, "/v2/keys") && r.URL.Path != "/v2/batch" {
			return resp, err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		c.Requests++
		c.Nodes += bytes.Count(body, []byte(`"key":`))
		answer := *resp
		answer.Body = io.NopCloser(bytes.NewReader(body))
		return &answer, err
	}))
	return c
}

// forKeys applies one operation to n keys in dir.
func (f fixture) forKeys(op client.Op, dir string, n int) {
	ops := make([]client.Op, n)
	for i := range ops {
		op.Key = path.Join(dir, fmt.Sprintf("%020d", i))
		ops[i] = op
	}
	must(f.client.Batch(f.ctx, ops...))
}

// passThrough leaves n deleted keys in the history of dir.
func (f fixture) passThrough(dir string, n int) {
	f.forKeys(client.Op{Op: client.OpSet}, dir, n)
	f.forKeys(client.Op{Op: client.OpDelete}, dir, n)
}

func testJobCost(f fixture) {
	job := func(f fixture) {
		must(f.queue().Push(f.ctx, "job"))
		f.wantError(must(f.queue().Pop(f.ctx)).Ack(f.ctx), nil)
	}
	job(f) // makes the directories
	fresh := f.costOf(job)
	f.wantEqual(fresh.Requests, 8)

	f.passThrough(f.queue().jobKey(""), 100)
	f.passThrough(f.queue().claimKey(""), 100)
	f.wantEqual(f.costOf(job), fresh)

	f.forKeys(client.Op{Op: client.OpSet}, f.queue().jobKey(""), 100)
	if got := f.costOf(job); got.Requests != fresh.Requests || got.Nodes > fresh.Nodes+10 {
		f.Errorf("a job costs %+v behind 100 others, and %+v alone", got, fresh)
	}

	// Claimed jobs must not push the free ones onto another page.
	f.forKeys(client.Op{Op: client.OpSet}, f.queue().claimKey(""), 50)
	f.wantEqual(f.costOf(job).Requests, fresh.Requests)
}

// A member tells which job is free. One that cannot, such as an older one, leaves the client to list the claims.
func testCostBesideClaims(f fixture) {
	f.dir = coord.QueuesDir + "/beside claims"
	f.forKeys(client.Op{Op: client.OpSet}, f.queue().jobKey(""), 700)
	popBeside := func(claims int) cost {
		f.forKeys(client.Op{Op: client.OpSet}, f.queue().claimKey(""), claims)
		return f.costOf(func(f fixture) {
			job := must(f.queue().TryPop(f.ctx))
			job.Detach()
			f.wantEqual(job.ID, coord.ID(uint64(claims)))
		})
	}
	f.wantEqual(popBeside(60), popBeside(600))

	older := f.through(func(r *http.Request) (*http.Response, error) {
		r.URL.RawQuery = strings.Replace(r.URL.RawQuery, "ready=", "unknown=", 1)
		return http.DefaultTransport.RoundTrip(r)
	})
	job := must(older.queue().TryPop(f.ctx))
	job.Detach()
	f.wantEqual(job.ID, coord.ID(601))

	f.forKeys(client.Op{Op: client.OpSet}, f.queue().claimKey(""), 700)
	f.wantError(errorOf(f.queue().TryPop(f.ctx)), ErrEmpty)
}

// A waiter in a crowd does not list the barrier again for each departure.
func testCostOfDepartures(f fixture) {
	const crowd, departures = 900, 5 // so large that no regular look is due during the test
	twins := make([]client.Op, crowd)
	for i := range twins {
		twins[i] = client.Op{Op: client.OpSet, Key: fmt.Sprintf("%s/%020d%s3", f.dir, i, coord.CountMarker), Value: "twin", TTL: 3600}
	}
	must(f.client.Batch(f.ctx, twins...))
	var listings atomic.Int64
	watching := make(chan struct{}, 100)
	counted := f.through(func(r *http.Request) (*http.Response, error) {
		if r.URL.Query().Has("wait") && strings.HasSuffix(r.URL.Path, coord.PassedName) {
			watching <- struct{}{}
		} else if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, f.dir) {
			listings.Add(1)
		}
		return http.DefaultTransport.RoundTrip(r)
	})
	waiter := background(func() error { return counted.cyclic(3, "a").Wait(f.ctx) })
	for range departures {
		<-watching
		must(f.client.Set(f.ctx, f.dir+"/"+coord.PassedName, "0", nil))
	}
	<-watching
	if n := listings.Load(); n >= departures {
		f.Errorf("%d departures took %d listings", departures, n)
	}
	f.wantError(f.cyclic(3, "b").Wait(f.ctx), nil)
	f.wantError(<-waiter, nil)
}

func testLockCost(f fixture) {
	lock := func(f fixture) { f.wantError(must(f.lock().Acquire(f.ctx)).Release(f.ctx), nil) }
	fresh := f.costOf(lock)
	f.wantEqual(fresh.Requests, 3)
	f.passThrough(f.dir, 100)
	f.wantEqual(f.costOf(lock), fresh)
}

// A worker that others have overtaken looks again, instead of trying each job that they have taken.
func testLostRaceCost(f fixture) {
	const taken = 4
	q := f.queue()
	for i := range taken + 1 {
		must(q.Push(f.ctx, fmt.Sprint(i)))
	}
	claims := 0
	slow := f.through(func(r *http.Request) (*http.Response, error) {
		if r.Method == http.MethodPut {
			if claims++; claims == 1 {
				for range taken {
					must(q.Pop(f.ctx)).Detach()
				}
			}
		}
		return http.DefaultTransport.RoundTrip(r)
	})
	job := must(slow.queue().TryPop(f.ctx))
	job.Detach()
	f.wantEqual(job.Value, fmt.Sprint(taken))
	f.wantEqual(claims, 2)
}

// An observer waits for the leader's key, so candidates that come and go do not make it read.
func testObserverCost(f fixture) {
	leader := must(Election{Client: f.client, Dir: f.dir, TTL: longTTL}.Campaign(f.ctx, "a"))
	watched := make(chan string, 1)
	observer := f.through(func(r *http.Request) (*http.Response, error) {
		if r.URL.Query().Has("wait") {
			watched <- r.URL.Path
		}
		return http.DefaultTransport.RoundTrip(r)
	})
	next, stop := iter.Pull2(Election{Client: observer.client, Dir: f.dir}.Observe(f.ctx))
	defer stop()
	first, err, _ := next()
	f.wantEqual(must(first, err).Value, "a")
	f.wantError(leader.Release(f.ctx), nil)
	second, err, _ := next()
	f.wantEqual(must(second, err), Leader{})
	f.wantEqual(<-watched, "/v2/keys"+leader.Key())
}

// A worker whose wake-ups find no job looks ever more rarely, however fast the queue changes. The
// server is a stand-in that reports a change at once, so that the test can run on a fake clock.
func TestIdleWorkerBacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const duration, mostPerSecond = 20 * time.Second, 12
		ctx, cancel := context.WithTimeout(t.Context(), duration)
		defer cancel()
		var wakeUps int
		f := fixture{T: t, endpoint: "http://127.0.0.1:1", dir: "/q"}.through(func(r *http.Request) (*http.Response, error) {
			w := httptest.NewRecorder()
			if r.URL.Query().Has("wait") {
				wakeUps++
			}
			if wakeUps > mostPerSecond*int(duration.Seconds()) {
				cancel()
			}
			fmt.Fprint(w, `{"action":"get","node":{"key":"/q","dir":true}}`)
			return w.Result(), r.Context().Err()
		})
		f.wantError(errorOf(f.queue().Pop(ctx)), context.DeadlineExceeded)
		if least := int(duration / coord.MaxYield); wakeUps < least {
			t.Errorf("%d wake-ups, want at least %d", wakeUps, least)
		}
	})
}
