package coordapi_test

import (
	"context"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// TestPlaces has what happens to requests that wait while members fail, or others race them.
func TestPlaces(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("needs a minute of simulated time")
	}
	onUses(t, testOptionsInJSON, testConflictNamesHolder, testGatewayRepeats, testPlacesOverTime, testWaitersOutlastElection)
}

// hookedNode is a member that calls before ahead of each write, which fails with its error.
type hookedNode struct {
	*cluster.Node
	before func(store.Command) error
}

func (n hookedNode) Do(ctx context.Context, c store.Command, seen uint64) (cluster.Answer, error) {
	if err := n.before(c); err != nil {
		return cluster.Answer{}, err
	}
	return n.Node.Do(ctx, c, seen)
}

func (u *usesCluster) hooked(before func(store.Command) error) usesPort {
	return u.run(httpapi.NewServer(hookedNode{u.Nodes[1], before}, httpapi.Config{}), u.Host(1))
}

func testOptionsInJSON(u *usesCluster) {
	for _, port := range []usesPort{u.m0, u.m0.with(apitest.AsJSON)} {
		port.expect(`POST /v2/locks/json {"ttl":600,"wait":true}`, 400, "belong in the query")
		port.expect(`POST /v2/elections/json?wait=true { "TTL": "10m" }`, 400, "belong in the query")
		for _, rest := range []string{` {"host":"a","ttl":600}`, `?ttl=600 {"ttl":600}`, ` {}`, ` [{"ttl":600}]`, ` {"ttl":`} {
			port.expect("DELETE "+port.expect("POST /v2/locks/json"+rest, 201).url, 200)
		}
		port.expect(`POST /v2/queues/json/jobs {"delay":600}`, 201)
		port.expect(`POST /v2/topics/json/messages {"keep":600}`, 201)
	}
	for _, rest := range []string{" value=a", " host=a&ttl=600", "?ttl=600 value=a&ttl=600", " http://a/?b&ttl=600", ` {"q":"a&ttl=600"}`} {
		u.m0.expect("DELETE "+u.m0.expect("POST /v2/locks/form"+rest, 201).url, 200)
	}
	for _, body := range []string{"delay=5", "to=ada&value=1&delay=5", "a&b&delay=5", "a&delay=long"} {
		u.m0.expect("POST /v2/queues/form/jobs "+body, 201)
	}
	u.m0.expect("POST /v2/queues/lamp/jobs value=on&delay=5", 201)
	u.m0.expect("POST /v2/queues/lamp/claims", 201, "value=on", "delay=5")
	u.m0.expect("POST /v2/topics/lamp/messages value=on&keep=60", 201)
	u.m0.with("Content-Type: text/plain").expect("POST /v2/queues/form/jobs value=a&delay=5", 201)
	u.m0.with("Content-Type: text/plain").expect(`POST /v2/locks/json {"ttl":600}`, 201, `"ttl":15`)
}

// The holder leaves while the refused request does.
func testConflictNamesHolder(u *usesCluster) {
	for _, take := range []string{"POST /v2/locks/busy", "POST /v2/elections/busy"} {
		held := u.m1.expect(take+" holder", 201)
		u.expectNoChange(func() { u.m1.expect(take, 409, `"value":"holder"`) })
		u.hooked(func(c store.Command) error {
			if c.Op == store.OpDelete {
				<-u.m1.send("DELETE " + held.url).done
			}
			return nil
		}).expect(take+"?wait=true&timeout=10ms", 409, `"value":"holder"`)
	}
}

func testGatewayRepeats(u *usesCluster) {
	g, died := u.gatewayLosing("X-Etcd-Index")
	u.m0.expect("POST /v2/queues/again/jobs", 201)
	lock := u.m0.expect("POST /v2/locks/again", 201)
	for _, tt := range []struct {
		line   string
		status int
	}{
		{"PUT " + lock.url, 200},
		{"PUT " + u.m0.expect("POST /v2/queues/again/claims", 201).url, 200},
		{"DELETE " + lock.url, 502},
		{"GET /v2/topics/again/messages?after=0&wait=true&timeout=10ms", 200},
		{"GET /v2/topics/again/messages?after=now&wait=true&timeout=10ms", 502},
	} {
		died.Store(false)
		g.expect(tt.line, tt.status)
		expectSame(u.T, "a response was lost", died.Load(), true)
	}

	const arrive = "POST /v2/barriers/again?count=2"
	died.Store(false)
	first := g.begin(arrive)
	u.m2.expect(arrive, 200)
	first.expect(200)
}

// Several cases share the same 19 seconds.
func testPlacesOverTime(u *usesCluster) {
	var dead atomic.Bool
	mortal := u.hooked(func(c store.Command) error {
		if strings.HasPrefix(c.Key.String(), "/locks/raced/") && c.Op == store.OpCreate { // it has seen a free lock
			<-u.m0.send("POST /v2/locks/raced?ttl=1h").done
		}
		if dead.Load() {
			return cluster.ErrStopped
		}
		return nil
	})
	for _, line := range append(u.waitsFor("crash"), "POST /v2/locks/raced?ttl=1h&wait=true") {
		defer mortal.begin(line).HangUp()
		defer mortal.keyed("k").begin(line).HangUp()
	}
	dead.Store(true)

	// A living waiter, of whose renewals a copy is applied after the grant.
	var renewal atomic.Pointer[store.Command]
	const take = "POST /v2/locks/alive?ttl=1h&wait=true"
	held := u.m0.expect(take, 201)
	alive := u.hooked(func(c store.Command) error {
		if c.Refresh {
			renewal.CompareAndSwap(nil, &c)
		}
		return nil
	}).begin(take)
	place := u.m0.expect("GET /v2/locks/alive", 200).Waiters[0]

	// A copy of a request goes on waiting after the grant.
	const twice = "POST /v2/locks/copied?ttl=1h&wait=true"
	before := u.m0.expect(twice, 201)
	defer u.run(httpapi.NewServer(deafNode{u.Nodes[1]}, httpapi.Config{}), u.Host(1)).keyed("k").begin(twice).HangUp()
	u.m0.expect("DELETE "+before.url, 200)
	copied := u.m2.keyed("k").expect(twice, 201)

	// A participant has waited until its record has almost expired.
	const arrive = "POST /v2/barriers/long?count=2&ttl=1h"
	defer u.m0.keyed("k").begin(arrive).HangUp()
	_, records := apitest.Request(u.T, u.m0.address, "GET", "/v2/keys/barriers/long/_requests", "")
	u.m0.expect("PUT /v2/keys"+regexp.MustCompile(`/barriers/long/_requests/\w+`).FindString(records)+"?refresh=true&prevExist=true&ttl=10", 200)

	time.Sleep(19 * time.Second)
	u.expectNoWaiters("crash")
	u.m0.expect("GET /v2/locks/raced", 200, `"holderCount":1,"waiterCount":0`)
	u.m0.expect("GET "+copied.url, 200, `"ttl":35`)
	u.m1.keyed("k").expect(arrive+"&timeout=0", 409)

	u.m0.expect("DELETE "+held.url, 200)
	held = alive.expect(201, place.ID, `"ttl":3600`)
	_, _ = u.Nodes[1].Do(u.Context(), *renewal.Load(), 0)
	u.m0.expect("GET "+held.url, 200, `"ttl":3600`)
}

// The cluster has no leader when the renewals are due.
func testWaitersOutlastElection(u *usesCluster) {
	held := u.m0.expect("POST /v2/locks/vote?ttl=1h", 201)
	var waiters []*pendingUse
	for i, ttl := range []string{"5", "15", "1h"} {
		waiters = append(waiters, u.member(i).begin("POST /v2/locks/vote?wait=true&ttl="+ttl))
	}
	places := u.m0.expect("GET /v2/locks/vote", 200).Waiters
	time.Sleep(5 * time.Second)
	for i := range 3 {
		simtest.Partition([]*simtest.Host{u.Host(i)}, []*simtest.Host{u.Host((i + 1) % 3)})
	}
	time.Sleep(5 * time.Second)
	simtest.Of(u.T).Heal()
	time.Sleep(6 * time.Second)
	for i, w := range waiters {
		u.m0.expect("DELETE "+held.url, 200)
		held = w.expect(201, places[i].ID)
	}
}
