package httpapi_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

const tooOld = "for 15s; ask another member, or accept old data with maxStale=0, or for all requests with the member's flag --max-stale=0"

var staleLimited = httpapi.Config{MaxStale: 15 * time.Second}

// plainReads are the routes that serve a member's own copy. Each shows the value of /app/k.
var plainReads = []string{
	"/v2/keys/app/k?quorum=false", "/v2/keys/app?recursive=true", "/v2/keys/app/k?raw=true", "/v2/keys/app/k?minIndex=1",
	"/v2/search?prefix=/app&q=k", "/v2/history/app/k?limit=1", "/v2/events?prefix=/app&since=1",
}

// plainWatches maps each kind of watch to the status with which it ends when the member shuts down.
var plainWatches = map[string]int{
	"/v2/keys/app/k?wait=true": 200, "/v2/keys/app/k?wait=true&stream=true": 200, "/v2/keys/app/k?wait=true&encoding=base64": 200,
	"/v2/keys/app/k?wait=true&timeout=1h": 204, "/v2/events?prefix=/app&wait=true": 200, "/v3/keys/k?wait=true": 503,
}

func cutOffFirst(c *clustertest.Cluster) {
	simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
}

func TestCutOffMemberServesOldKeysOnlyOnRequest(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for _, groups := range []int{1, 2} {
		simtest.Run(t, func(t *testing.T) {
			c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
			address, unlimited := apitest.ServeMember(t, c, 0, staleLimited), apitest.ServeMember(t, c, 0, httpapi.Config{})
			apitest.SetKey(t, c.Nodes[0], "/app/k", "first")
			index := apitest.SetKey(t, c.Nodes[0], "/app/k", "old")
			time.Sleep(20 * time.Second)
			cutOffFirst(c)
			time.Sleep(5 * time.Second)
			for _, target := range plainReads {
				apitest.Expect(t, address, "GET "+target, "", 200, "old")
			}

			time.Sleep(10 * time.Second)
			apitest.SetKey(t, c.Nodes[1], "/app/k", "new")
			for _, target := range plainReads {
				begun := time.Now()
				apitest.Expect(t, address, "GET "+target, "", 503, tooOld)
				if waited := time.Since(begun); waited < 5*time.Second {
					t.Errorf("%s was refused after %s, so a client that leaves only slow members would stay", target, waited)
				}
				apitest.Expect(t, address, "GET "+target+"&maxStale=0", "", 200, "old")
				apitest.Expect(t, address, "GET "+target+"&maxStale=1h", "", 200, "old")
				apitest.Expect(t, unlimited, "GET "+target, "", 200, "old")
			}
			apitest.Expect(t, address, "GET /v2/keys/missing", "", 503, tooOld)
			apitest.Expect(t, address, "HEAD /v2/keys/app/k", "", 503, "")
			apitest.Expect(t, address, "HEAD /v2/keys/app/k?quorum=true", "", 503, "") // as in etcd, that is no quorum read
			apitest.Expect(t, address, "GET /v2/keys/app/k?quorum=true", "", 500, "request timed out")
			apitest.Expect(t, address, fmt.Sprint("GET /v2/keys/app/k?atIndex=", index), "", 200, "old")
			h, _ := apitest.Expect(t, address, "GET /v2/history/app/k?limit=1&maxStale=0", "", 200, "old")
			if link := h.Get("Link"); !strings.Contains(link, "maxStale=0") {
				t.Errorf("the next page would be refused: %s", link)
			}

			// Reads that wait for a quorum get it.
			var waiting []func(int, string)
			for _, target := range plainReads {
				waiting = append(waiting, apitest.BeginPoll(t, address, target))
			}
			simtest.Of(t).Heal()
			for _, expect := range waiting {
				expect(200, "new")
			}
		})
	}
}

func TestCutOffMemberEndsPlainWatches(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		address, other := apitest.ServeMember(t, c, 0, staleLimited), apitest.ServeMember(t, c, 1, staleLimited)
		apitest.SetKey(t, c.Nodes[0], "/app/k", "old")
		ended, patient := map[string]func(int, string){}, map[string]func(int, string){}
		for target := range plainWatches {
			ended[target] = apitest.BeginPoll(t, address, target)
			if !strings.Contains(target, "stream") {
				patient[target] = apitest.BeginPoll(t, address, target+"&maxStale=0")
			}
		}
		var streams, uses []func(int, string)
		for _, target := range []string{"/v2/keys/app/k?wait=true", "/v3/keys/k?wait=true", "/v2/topics/news/messages"} {
			streams = append(streams, apitest.BeginPoll(t, address, target, apitest.AcceptEvents))
		}
		for _, target := range []string{"/v2/topics/news/messages?wait=true", "/v2/elections/boss?wait=true"} {
			uses = append(uses, apitest.BeginPoll(t, address, target))
		}

		cutOffFirst(c)
		begun := time.Now()
		for target, status := range plainWatches {
			ended[target](status, "")
			if waited := time.Since(begun); waited < 12*time.Second || waited > 18*time.Second {
				t.Errorf("%s ended after %s", target, waited)
			}
		}
		for _, expect := range streams {
			expect(200, "id: ")
		}
		for _, expect := range uses {
			expect(503, "ask another member")
		}
		for target := range plainWatches {
			if h, _ := apitest.Expect(t, address, "GET "+target, "", 503, tooOld); h.Get("Retry-After") == "" {
				t.Errorf("%s: a gateway would not ask another member", target)
			}
		}

		apitest.SetKey(t, c.Nodes[1], "/app/k", "new")
		apitest.Expect(t, other, "PUT /v3/keys/k", "new", 201, "")
		simtest.Of(t).Heal()
		for _, expect := range patient {
			expect(200, `k"`)
		}
		poll.Until(t, "the member takes watches again", func() bool {
			resp, _ := apitest.Request(t, address, "GET", "/v2/keys/app/k?wait=true&timeout=1ms", "")
			return resp.StatusCode == http.StatusNoContent
		})
		again := apitest.BeginPoll(t, address, "/v2/keys/app/k?wait=true")
		time.Sleep(20 * time.Second)
		apitest.SetKey(t, c.Nodes[1], "/app/k", "newest")
		again(200, "newest")
	})
}

// The limit is for a lost quorum, and must not show in any lesser trouble.
func TestStaleLimitOutlastsOrdinaryFaults(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	slowDisks := func(d time.Duration, members ...int) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			for _, i := range members {
				c.Host(i).SlowDisk(d)
			}
			time.Sleep(40 * time.Second)
		}
	}
	for name, tc := range map[string]struct {
		members int
		fault   func(*clustertest.Cluster)
	}{
		"the others are cut off in turn": {3, func(c *clustertest.Cluster) {
			for _, i := range []int{1, 2} {
				lone, others := []*simtest.Host{c.Host(i)}, []*simtest.Host{c.Host(0), c.Host(3 - i)}
				simtest.Partition(lone, others)
				time.Sleep(20 * time.Second)
				simtest.SetLinks(lone, others, simtest.Link{})
			}
		}},
		"its disk is slow":     {3, slowDisks(3*time.Second, 0)},
		"all disks are slow":   {3, slowDisks(500*time.Millisecond, 0, 1, 2)},
		"the only disk stalls": {1, slowDisks(time.Hour, 0)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Members: tc.members})
				address := apitest.ServeMember(t, c, 0, staleLimited)
				apitest.SetKey(t, c.Nodes[0], "/app/k", "old")
				watch := apitest.OpenConn(t, address)
				_ = watch.SetDeadline(time.Now().Add(time.Hour))
				fmt.Fprint(watch, "GET /v2/keys/app/k?wait=true HTTP/1.1\r\nHost: witan\r\n\r\n")
				ctx, stop := context.WithCancel(t.Context())
				var load sync.WaitGroup
				everySecond := func(do func()) {
					load.Go(func() {
						for ; ctx.Err() == nil; time.Sleep(time.Second) {
							do()
						}
					})
				}
				everySecond(func() {
					_, _ = c.Nodes[tc.members-1].Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey("/busy")}, 0) // may time out
				})
				everySecond(func() {
					if resp, body := apitest.Request(t, address, "GET", "/v2/keys/app/k", ""); resp.StatusCode != http.StatusOK {
						t.Errorf("a read got %s", body)
					}
				})
				tc.fault(c)
				simtest.Of(t).Heal()
				stop()
				load.Wait()
				apitest.SetKey(t, c.Nodes[0], "/app/k", "new")
				readThrough(t, watch.Reader, `"value":"new"`)
			})
		})
	}
}
