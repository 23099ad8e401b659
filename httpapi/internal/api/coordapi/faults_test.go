package coordapi_test

import (
	"bytes"
	"cmp"
	"net"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// waitsFor returns a request of each kind that waits, after it has taken the lock and the leadership of a name.
func (u *usesCluster) waitsFor(name string) []string {
	u.m0.expect("POST /v2/locks/"+name+"?ttl=1h", 201)
	u.m0.expect("POST /v2/elections/"+name+"?ttl=1h", 201)
	return []string{
		"POST /v2/locks/" + name + "?ttl=1h&wait=true", "POST /v2/elections/" + name + "?ttl=1h&wait=1", "GET /v2/elections/" + name + "?wait=T",
		"POST /v2/barriers/" + name + "?ttl=1h&count=9", "POST /v2/queues/" + name + "/claims?w%61it=true", "GET /v2/topics/" + name + "/messages?wait=true",
	}
}

func (u *usesCluster) expectNoWaiters(name string) {
	u.Helper()
	settle()
	u.m0.expect("GET /v2/locks/"+name, 200, `"waiterCount":0`)
	u.m0.expect("GET /v2/elections/"+name, 200, `"candidates":1`)
	u.m0.expect("POST /v2/barriers/"+name+"?count=2&timeout=0&name=alone", 409, `"present":["alone"]`)
}

func testWaitersAreWatches(u *usesCluster) {
	port, lines := u.serve(1, httpapi.Config{Admission: admission.Limits{Watches: 1, InFlight: 1}}), u.waitsFor("limit")
	for _, line := range lines {
		w := port.begin(line)
		port.expect(line, 503, "--max-watches")
		port.expect("GET /v2/locks/limit", 200)
		w.HangUp()
		settle()
	}
	events := port.stream("/v2/topics/limit/messages")
	port.expect(lines[0], 503, "--max-watches")
	events.HangUp()
	u.expectNoWaiters("limit")
}

func testStoppingMember(u *usesCluster) {
	port := u.serve(1, httpapi.Config{})
	var waiters []*pendingUse
	for _, line := range u.waitsFor("stop") {
		waiters = append(waiters, port.send(line), port.keyed("k").send(line))
	}
	events := port.stream("/v2/topics/stop/messages")
	expectWaiting(waiters...)
	apitest.CloseServer(u.T, port.server)
	for _, w := range waiters {
		w.expect(503, "shutting down")
	}
	expectSame(u.T, "the stream's end", events.next(), "")
	u.expectNoWaiters("stop")
}

// All waiters of a member that is cut off learn of it together, and not one after another.
func testWaitersWithoutQuorum(u *usesCluster) {
	u.m0.expect("POST /v2/locks/cut?ttl=1h", 201)
	var waiters []*pendingUse
	for _, line := range []string{"POST /v2/queues/cut/claims?wait=true", "GET /v2/elections/cut?wait=true", "GET /v2/topics/cut/messages?wait=true",
		"GET /v2/elections/cut?wait=true&timeout=3", "GET /v2/topics/cut/messages?wait=true&timeout=3", "POST /v2/locks/cut?wait=true&timeout=3"} {
		waiters = append(waiters, u.m2.send(line), u.m2.send(line), u.m2.send(line))
	}
	expectWaiting(waiters...)
	began := time.Now()
	simtest.Partition([]*simtest.Host{u.Host(2)}, []*simtest.Host{u.Host(0), u.Host(1)})
	for _, w := range waiters {
		w.expect(500, "timed out")
	}
	if took := time.Since(began); took > 20*time.Second {
		u.Errorf("the last waiter has learned of it after %s", took)
	}
	simtest.Of(u.T).Heal()
	u.m2.await("/v2/queues/cut", `"ready"`)
}

// A member on a slow link publishes beside one that is always first.
func testSlowPublisher(u *usesCluster) {
	for i := range 2 {
		u.Host(2).SetLink(u.Host(i), simtest.Link{Delay: 50 * time.Millisecond})
	}
	defer simtest.Of(u.T).Heal()
	slow := u.m2.send("POST /v2/topics/slow/messages slow")
	for others := 0; !slow.answered(); others++ {
		if u.m0.expect("POST /v2/topics/slow/messages fast", 201); others == 500 {
			u.Fatal("the slow member does not get its turn")
		}
	}
	slow.expect(201)
}

func (u *usesCluster) gateway(c gateway.Config, members ...usesPort) usesPort {
	var urls []string
	for _, m := range members {
		urls = append(urls, "http://"+m.address)
	}
	return usesPort{t: u.T, address: apitest.ServeGatewayWith(u.T, c, urls...)}
}

func testUsesThroughGateway(u *usesCluster) {
	g := u.gateway(gateway.Config{}, u.m0, u.m1, u.m2)
	for _, line := range u.waitsFor("gateway") {
		g.begin(line).HangUp()
	}
	u.expectNoWaiters("gateway")
	held := g.keyed("k").expect("POST /v2/locks/a%20%252F", 201)
	expectSame(u.T, "the URL", held.url, "/v2/locks/a%20%252F/"+held.ID)
	g.keyed("k").expect("POST /v2/locks/a%20%252F", 201, held.ID)

	readOnly := u.gateway(gateway.Config{ReadOnly: true}, u.m0)
	u.expectNoChange(func() {
		g.expect("POST /v2/locks/..%2Fkeys", 400)
		g.expect("PUT /v2/locks/../keys/escaped?value=v", 404)
		g.with(apitest.ForeignPage).expect("POST /v2/locks/foreign", 403)
		g.with("Sec-Fetch-Site: cross-site").expect("DELETE "+held.url, 403)
		for _, line := range []string{"POST /v2/locks/ro", "POST /v2/queues/ro/claims", "PUT " + held.url, "DELETE " + held.url} {
			readOnly.keyed("k").expect(line, 501)
		}
		readOnly.expect("GET /v2/locks/a%20%252F", 200, held.ID)
	})
	g.expect("DELETE "+held.url, 200)
}

// dyingPort is a client port that dies instead of sending a text. The first of several to do so is the only one.
type dyingPort struct {
	net.Listener
	text string
	died *atomic.Bool
}

type dyingConn struct {
	net.Conn
	port dyingPort
}

func (p dyingPort) Accept() (net.Conn, error) {
	c, err := p.Listener.Accept()
	return dyingConn{c, p}, err
}

func (c dyingConn) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(c.port.text)) && !c.port.died.Swap(true) {
		return 0, cmp.Or(c.Close(), net.ErrClosed)
	}
	return c.Conn.Write(p)
}

// gatewayLosing returns a gateway whose connection to a member breaks when that first sends a text.
func (u *usesCluster) gatewayLosing(text string) (g usesPort, died *atomic.Bool) {
	died = new(atomic.Bool)
	var members []usesPort
	for i := range 2 {
		port := dyingPort{simtest.Listen(u.T, u.Host(i)), text, died}
		members = append(members, usesPort{address: apitest.RunOn(u.T, httpapi.NewServer(u.Nodes[i], httpapi.Config{}), port)})
	}
	return u.gateway(gateway.Config{}, members...), died
}

func testGatewayFailover(u *usesCluster) {
	g, died := u.gatewayLosing("201 Created")
	for _, line := range []string{"POST /v2/locks/over", "POST /v2/queues/over/jobs", "POST /v2/queues/over/claims", "POST /v2/topics/over/messages a"} {
		died.Store(false)
		g.keyed("k").expect(line, 201)
		expectSame(u.T, "a response was lost", died.Load(), true)
	}
	u.m2.expect("GET /v2/locks/over", 200, `"holderCount":1,"waiterCount":0`)
	u.m2.expectJobs("over", 0, 1, 0, 0)
	died.Store(false)
	g.expect("POST /v2/queues/over/jobs", 502) // without a key it is not repeated
	u.m2.expectJobs("over", 1, 1, 0, 0)

	g, died = u.gatewayLosing(`"value":"c"`)
	events := g.stream("/v2/topics/over/messages")
	defer events.HangUp()
	u.publish("over", "b")
	events.expect(`"value":"a"`, `"value":"b"`)
	u.publish("over", "c d")
	events.expect(`"value":"c"`, `"value":"d"`)
	expectSame(u.T, "a message was lost", died.Load(), true)
}
