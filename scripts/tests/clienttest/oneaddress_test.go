//go:build e2e && linux

package clienttest

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// burstSize is how many idle connections a burst leaves. Its requests wait at a barrier, so they all overlap.
const burstSize = 16

func (p *program) burst() {
	p.t.Helper()
	name := fmt.Sprint("burst-", p.Cmd.Process.Pid)
	var requests []call
	for range burstSize {
		requests = append(requests, p.do("barrier", args{"name": name, "count": burstSize}))
	}
	for _, request := range requests {
		request.ok()
	}
}

// connectInGo returns a Go client after a burst.
func connectInGo(t *testing.T, url, name string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Endpoints: []string{url}})
	must(t, err)
	t.Cleanup(c.Close)
	target := fmt.Sprint("/v2/barriers/burst-", name, "?wait=true&timeout=60s&count=", burstSize)
	var requests sync.WaitGroup
	for range burstSize {
		requests.Go(func() {
			if err := c.Call(t.Context(), http.MethodPost, target, nil, nil); err != nil {
				t.Error(err)
			}
		})
	}
	requests.Wait()
	return c
}

// A lease has time for three renewals, and so must not try one dead connection after another.
func TestE2EDeadIdleConnections(t *testing.T) {
	t.Parallel()
	const ttl = 10
	s := newSite(t, procs.Config{Members: 1})
	front := newBalancer(t, s.urls()...)
	var holders []call
	for _, l := range drivers.Languages() {
		p := connect(t, l, front.url)
		p.burst()
		holders = append(holders, p.do("lock", args{"name": p.name, "ttl": ttl}).ok())
	}
	lock := recipe.Lock{Client: connectInGo(t, front.url, "go"), Dir: "/locks/go", TTL: ttl * time.Second}
	lease, err := lock.Acquire(t.Context())
	must(t, err)
	defer lease.Detach()

	front.freeze()
	s.outlast(t, ttl)
	for _, holder := range holders {
		holder.p.do("lost", holder.of()).want(false)
	}
	must(t, lease.Err())
}

// A member without a quorum responds promptly, so no timeout ever ends the connections to it.
func TestE2EConnectionsToAFailingMember(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	s.put(t, "/k", "v")
	failing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no quorum", http.StatusServiceUnavailable)
	}))
	defer failing.Close()
	member := newProxy(t, s.last().Client)
	front := newBalancer(t, member.URL)
	programs := connectAfterBurst(t, front)()
	inGo := connectInGo(t, front.url, "go")

	member.point(t, failing.URL)
	front.point(s.last().Client)
	for _, p := range programs {
		p.do("get", args{"key": "/k"}).fails("Unavailable")
		p.do("get", args{"key": "/k"}).want("v")
	}
	if _, err := inGo.Get(t.Context(), "/k", nil); err == nil {
		t.Error("Go's first read has not used an idle connection")
	}
	_, err := inGo.Get(t.Context(), "/k", nil)
	must(t, err)
}

func TestE2EBrokenConnectionSparesOtherRequests(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		p.do("set", args{"key": "/first", "value": "v"}).ok()
		caught, deliver := front.delay("PUT", "/slow")
		slow := p.do("set", args{"key": "/slow", "value": "v"})
		await(t, caught)
		front.lose(t, "PUT", "/broken")
		p.do("set", args{"key": "/broken", "value": "v"}).fails("OutcomeUnknown")
		deliver()
		slow.ok()
	})
}

func TestE2EOneAddressAndAKilledMember(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	testFailoverBehindOneAddress(t, s, func() { must(t, s.Members[0].Kill()) })
}

func TestE2EOneAddressAndAFrozenMember(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	testFailoverBehindOneAddress(t, s, func() { must(t, s.Members[0].Pause()) })
}

func TestE2EOneAddressAndACutOffMember(t *testing.T) {
	t.Parallel()
	network := links.New()
	t.Cleanup(network.Close)
	s := newSite(t, procs.Config{Links: network})
	testFailoverBehindOneAddress(t, s, s.cutOffFirst)
}

func TestE2EOneAddressAndARollingRestart(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	testRollingRestart(t, s, connectAfterBurst(t, newBalancer(t, s.urls()...))())
}

func connectAfterBurst(t *testing.T, front *balancer) func() []*program {
	return func() (programs []*program) {
		for _, l := range drivers.Languages() {
			p := connect(t, l, front.url)
			p.burst()
			programs = append(programs, p)
		}
		return programs
	}
}

// testFailoverBehindOneAddress is testFailover, with a Go client in each role too.
func testFailoverBehindOneAddress(t *testing.T, s *site, fault func()) {
	front := newBalancer(t, s.urls()...)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	lease, err := recipe.Lock{Client: connectInGo(t, front.url, "holder"), Dir: "/locks/go"}.Acquire(ctx)
	must(t, err)
	defer lease.Detach()
	waiting := recipe.Lock{Client: connectInGo(t, front.url, "waiter"), Dir: "/locks/go"}
	granted := make(chan error, 1)
	running.Go(func() {
		next, err := waiting.Acquire(ctx)
		if err == nil {
			next.Detach()
		}
		granted <- err
	})
	s.await(t, "/v2/locks/go", `"waiterCount":1`)
	follower := connectInGo(t, front.url, "follower")
	changed := make(chan time.Time, 1)
	running.Go(func() {
		for _, err := range follower.Watch(ctx, "/after-the-fault", nil) {
			if err == nil {
				changed <- time.Now()
			}
			return
		}
	})

	var failed time.Time
	testFailoverOf(t, s, connectAfterBurst(t, front), func() {
		fault()
		failed = time.Now()
		front.point(s.urls()[1:]...)
	})
	if took := await(t, changed).Sub(failed); took > failoverLimit {
		t.Errorf("Go's watch has taken %s", took)
	}
	must(t, lease.Err())
	poll.UntilNil(t, func() error { return lease.Release(ctx) })
	must(t, await(t, granted))
}
