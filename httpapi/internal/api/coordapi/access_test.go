package coordapi_test

import (
	"bufio"
	"crypto/tls"
	"testing"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// testUsePermissions has what the tables of access cannot show. It leaves auth enabled.
func testUsePermissions(u *usesCluster) {
	const own = "/locks/own/* /elections/own/* /barriers/own/* /queues/own/* /topics/own/*"
	waits := u.waitsFor("own")
	apitest.AddUser(u.T, u.Nodes[0], "app", own, own)
	apitest.AddUser(u.T, u.Nodes[0], "producer", "", "/queues/own/jobs/* /queues/own/delayed/*")
	apitest.EnableAuth(u.T, u.Nodes[0])
	root, app := u.m0.with(apitest.Basic("root:pw")), u.m0.with(apitest.Basic("app:pw"))
	producer := u.m0.with(apitest.Basic("producer:pw"))

	producer.expect("POST /v2/queues/own/jobs", 201)
	producer.expect("POST /v2/queues/own/jobs?delay=1h", 201)
	u.expectNoChange(func() {
		producer.expect("POST /v2/queues/own/claims", 401, "the user producer is logged in, but has no permission to read /queues/own/")
		app.expect("POST /v2/queues/other/jobs", 401, "no permission to write /queues/other/jobs/*")
		u.m0.with(apitest.Basic("app:wrong")).expect("POST /v2/locks/own", 401, `"Insufficient credentials"`)
		for _, line := range []string{"POST /v2/locks/other", "GET /v2/locks", "POST /v2/queues/other/jobs", "GET /v2/topics/t/messages"} {
			app.expect(line, 401)
		}
	})
	app.expect("DELETE "+app.keyed("k").expect("POST /v2/queues/own/claims", 201).url, 200)

	// Each user has idempotency keys of their own.
	const publish = "POST /v2/topics/own/messages m"
	first := app.keyed("k").expect(publish, 201)
	app.keyed("k").expect(publish, 201, first.ID)
	root.keyed("k").expect(publish, 201)
	root.expectMessages("own/messages", "m m")
	root.expect("DELETE /v2/keys/topics/own?recursive=true", 200)

	var waiters []*pendingUse
	for _, line := range waits {
		waiters = append(waiters, app.begin(line))
	}
	second, allowed := app.begin(waits[4]), root.begin(waits[4])
	events := app.stream("/v2/topics/own/messages")
	apitest.ChangeAuth(u.T, u.Nodes[0], v2auth.Command{Op: v2auth.OpDeleteRole, Name: "app"})
	for _, w := range append(waiters, second) {
		w.expect(401)
	}
	root.expect("GET /v2/locks/own", 200, `"waiterCount":0`)
	root.expect("GET /v2/elections/own", 200, `"candidates":1`)
	root.expect(publish, 201)
	expectSame(u.T, "the stream's end", events.next(), "")
	producer.expect("POST /v2/queues/own/jobs", 201)
	allowed.expect(201)
}

// A disconnect is noticed through TLS too. It runs in real time, because TLS needs sockets.
func TestLockOverTLS(t *testing.T) {
	t.Parallel()
	m, ca := apitest.V3Node(t), tlstest.NewCA(t)
	plain := usesPort{t: t, address: apitest.Serve(t, m, httpapi.Config{})}
	secure := usesPort{t: t, address: apitest.RunOn(t, httpapi.NewServer(m, httpapi.Config{}), apitest.ListenTLS(t, ca))}
	config := ca.ClientConfig(ca.Issue("client"))
	config.ServerName = "127.0.0.1"
	secure.wrap = func(c *apitest.RawConn) {
		c.Conn = tls.Client(c.Conn, config)
		c.Reader = bufio.NewReader(c.Conn)
	}
	held := secure.expect("POST /v2/locks/a?ttl=1h", 201)
	gone, waiter := secure.send("POST /v2/locks/a?ttl=1h&wait=true"), secure.send("POST /v2/locks/a?ttl=1h&wait=true stays")
	plain.await("/v2/locks/a", `"waiterCount":2`)
	gone.HangUp()
	plain.await("/v2/locks/a", `"waiterCount":1`)
	secure.expect("DELETE "+held.url, 200)
	waiter.expect(201, "stays")
}
