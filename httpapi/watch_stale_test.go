package httpapi_test

import (
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

func TestCutOffMemberTellsItsWaiters(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		cutOff := func() { simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)}) }
		address, other := apitest.ServeMember(t, c, 0, httpapi.Config{}), apitest.ServeMember(t, c, 1, httpapi.Config{})
		apitest.SetKey(t, c.Nodes[1], "/app/k", "old")
		settings := apitest.SettingsPoll(t, other, "old")
		const key, events = "/v2/keys/app/k?wait=true", "/v2/events?prefix=/app&wait=true"
		stream := apitest.BeginPoll(t, address, key+"&maxStale=2s&heartbeat=4s", apitest.AcceptEvents)
		apitest.BeginPoll(t, address, key+"&maxStale=2s&timeout=5s")(204, "")

		var told []func(int, string)
		for _, target := range []string{settings + "&timeout=1s", settings + "&maxStale=2s", key + "&maxStale=2s", events + "&maxStale=2s"} {
			told = append(told, apitest.BeginPoll(t, address, target))
		}
		unasked := apitest.BeginPoll(t, address, settings)
		cutOff()
		unasked(503, "has reached no quorum for 15s")
		for _, expect := range told {
			expect(503, "ask another member")
		}
		stream(200, "heartbeat") // and has ended
		apitest.SetKey(t, c.Nodes[1], "/app/k", "new")
		for target, status := range map[string]int{
			"/v2/settings/app": 503, "/v2/settings/app?maxStale=1h": 200, "/v2/keys/app/k?maxStale=2s": 503, key + "&stream=true&maxStale=2s": 503,
			key + "&timeout=10ms": 204, events + "&timeout=10ms&maxStale=0": 200,
		} {
			apitest.Expect(t, address, "GET "+target, "", status, "")
		}

		// A member that is behind does not offer its older state as a change.
		expect := apitest.BeginPoll(t, address, apitest.SettingsPoll(t, other, "new")+"&timeout=1s")
		simtest.Of(t).Heal()
		expect(200, "new")

		apitest.EnableAuth(t, c.Nodes[1])
		cutOff()
		time.Sleep(3 * time.Second)
		apitest.Expect(t, address, "GET /v2/settings/app?maxStale=1h", "", 503, "no quorum", apitest.Basic("root:pw"))
	})
}

func TestCutOffMemberStopsListingServices(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		address := apitest.ServeMember(t, c, 0, httpapi.Config{})
		apitest.SetKey(t, c.Nodes[0], "/services/db/1", "db:1")

		// The default shortens no wait on a healthy member.
		begun := time.Now()
		apitest.BeginPoll(t, address, "/v2/services?wait=true&timeout=40s")(200, "db:1")
		if waited := time.Since(begun); waited < 40*time.Second {
			t.Errorf("the wait ended after %s", waited)
		}

		// The 15 s count from the partition, also if nobody has asked for a long time.
		time.Sleep(20 * time.Second)
		simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
		time.Sleep(10 * time.Second)
		reads := []string{"/v2/services", "/v2/services/db", "/v2/services?format=prometheus", "/v2/keys/services/db/1?maxStale=15s", "/v2/history/services/db/1?maxStale=15s"}
		for _, target := range reads {
			apitest.Expect(t, address, "GET "+target, "", 200, "db:1")
		}
		apitest.BeginPoll(t, address, "/v2/services?wait=true")(503, "maxStale=0")
		for _, target := range reads {
			apitest.Expect(t, address, "GET "+target, "", 503, "within maxStale (15s)")
		}
		for _, target := range []string{"/v2/services?maxStale=0", "/v2/services?maxStale=1h", "/v2/keys/services/db/1"} {
			apitest.Expect(t, address, "GET "+target, "", 200, "db:1")
		}
	})
}

func TestCutOffMemberTellsItsV3Waiters(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		address := apitest.ServeMember(t, c, 0, httpapi.Config{})
		const plain = "/v3/keys/k?wait=true"
		const strict = plain + "&maxStale=2s"
		served := func() bool {
			resp, _ := apitest.Request(t, address, "GET", strict+"&timeout=3s", "")
			return resp.StatusCode == http.StatusNoContent
		}
		poll.Until(t, "a wait outlasts maxStale", served)
		stream := apitest.BeginPoll(t, address, strict, apitest.AcceptEvents)
		console := apitest.BeginPoll(t, address, plain+"&timeout=25s", "Grpc-Metadata-hasleader: true")
		simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
		if h, _ := apitest.Expect(t, address, "GET "+plain+"&maxStale=5s", "", 503, "within maxStale (5s)"); h.Get("Retry-After") != "" {
			t.Error("a gateway would repeat a wait that has begun without a revision")
		}
		stream(200, "id: ") // and has ended
		console(503, "no leader")
		apitest.Expect(t, address, "GET "+strict+"&timeout=10ms", "", 503, "within maxStale (2s)")
		apitest.Expect(t, address, "GET "+plain+"&timeout=10ms&maxStale=0", "", 204, "")
		simtest.Of(t).Heal()
		poll.Until(t, "the member serves waits again", served)
	})
}

// Retry-After makes a gateway repeat a request, and a repeated wait without a revision skips changes.
func TestOnlyAV3WaitWithARevisionMayBeRepeated(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		address := apitest.ServeMember(t, c, 0, httpapi.Config{})
		for query, want := range map[string]string{"": "", "&revision=100": "1"} {
			poll.Until(t, "the member has a leader", func() bool {
				resp, _ := apitest.Request(t, address, "PUT", "/v3/keys/other", "value=v")
				return resp.StatusCode < http.StatusMultipleChoices
			})
			simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
			h, _ := apitest.Expect(t, address, "GET /v3/keys/k?wait=true"+query, "", 503, "no leader", "Grpc-Metadata-hasleader: true")
			if got := h.Get("Retry-After"); got != want {
				t.Errorf("%q: Retry-After is %q, want %q", query, got, want)
			}
			simtest.Of(t).Heal()
		}
	})
}

// yielder holds up the hub that wakes it, while other goroutines run.
type yielder struct{}

func (yielder) Wake() {
	for range 10_000 {
		runtime.Gosched()
	}
}

func TestEventPagesKeepBatchesWhole(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	address := apitest.Serve(t, m, httpapi.Config{})
	halfway, err := m.hub.Watch(watch.Request{Key: store.ParseKey("/app/1")})
	if err != nil {
		t.Fatal(err)
	}
	_, _ = halfway.Poll(yielder{})
	c := apitest.OpenConn(t, address)
	fmt.Fprint(c, "GET /v2/events?wait=true HTTP/1.1\r\nHost: witan\r\n\r\n")
	poll.Until(t, "the request waits", func() bool { return m.hub.Watchers() == 2 })
	m.apply(batchOfSets("/app", 4, "v"))
	if page := readThrough(t, c.Reader, `"events"`); strings.Count(page, `"set"`) != 4 {
		t.Errorf("the page has part of a batch: %s", page)
	}
	apitest.Expect(t, address, "GET /v2/events?waitIndex=1&limit=3", "", 200, `"createdIndex":6}}],"more":true}`)
	apitest.Expect(t, address, "GET /v2/events?waitIndex=1&limit=4", "", 200, `"createdIndex":7}}]}`)
}
