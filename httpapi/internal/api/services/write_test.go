package services_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/store"
)

// racedMember is a member whose copy may lag, and on which another write may come before each of its own.
type racedMember struct {
	*cluster.Node
	copyAt      atomic.Uint64 // the index that reads without a quorum see; 0 means the last
	beforeWrite atomic.Pointer[func()]
	beforeRead  atomic.Pointer[func(key string)]
}

func (m *racedMember) Get(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	if f := m.beforeRead.Load(); f != nil {
		(*f)(r.Key.String())
	}
	if !r.Quorum && r.History == nil {
		r.At = m.copyAt.Load()
	}
	return m.Node.Get(ctx, r)
}

func (m *racedMember) Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	if f := m.beforeWrite.Load(); f != nil {
		(*f)()
	}
	return m.Node.Do(ctx, cmd, seen)
}

// instanceRoutes sends requests for the paths below /v2/services/.
type instanceRoutes struct {
	t       *testing.T
	member  *racedMember
	address string // of a gateway
}

func (x instanceRoutes) expect(line, body string, status int, text string, headers ...string) http.Header {
	x.t.Helper()
	h, _ := apitest.Expect(x.t, x.address, strings.Replace(line, " ", " /v2/services/", 1), body, status, text, headers...)
	return h
}

func TestServiceWrites(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := &racedMember{Node: clustertest.Start(t, clustertest.Options{Groups: 2}).Nodes[0]}
		direct := apitest.Serve(t, m, httpapi.Config{MaxValueBytes: 1000})
		x := instanceRoutes{t, m, apitest.ServeGateway(t, direct)}
		x.lifeOfAnInstance()
		x.badInput()
		x.races()
		x.besideRegistry()
		x.otherKeys()
		readOnly := instanceRoutes{t, m, apitest.ServeGatewayWith(t, gateway.Config{ReadOnly: true}, "http://"+direct)}
		readOnly.expect("PATCH web/a", `{"weight":0}`, 501, "reading only")
		x.permissions()
		apitest.ExpectMetric(t, direct, `witan_http_requests_total{code="403",method="PATCH",route="/v2/services"} 1`)
	})
}

func (x instanceRoutes) lifeOfAnInstance() {
	const body = `{"address":"10.0.0.5:80","weight":3,"tags":["x"]}`
	h := x.expect("PUT web/a", body, 201,
		`{"id":"a","address":"10.0.0.5:80","host":"10.0.0.5","port":80,"weight":3,"tags":["x"],"meta":{},"ttl":15,`)
	if got := h.Get("Location"); got != "/v2/services/web/a" {
		x.t.Errorf("Location: %s", got)
	}
	x.expect("PUT web/a?ttl=4s", body, 200, `"ttl":4,`)
	time.Sleep(2 * time.Second)
	_, drained := apitest.Expect(x.t, x.address, "PATCH /v2/services/web/a", `{"weight":0}`, 200, `"weight":0,"tags":["x"]`)
	if !strings.Contains(drained, `"ttl":2,`) && !strings.Contains(drained, `"ttl":3,`) { // it is rounded up
		x.t.Errorf("a PATCH does not keep the TTL: %s", drained)
	}

	// Repeating the PUT keeps the drain, and neither it nor a repeated PATCH is an event.
	last, _ := listServices(x.t, x.address, "")
	x.expect("PUT web/a?ttl=60", body, 200, `"weight":0,"tags":["x"],"meta":{},"ttl":60,`)
	x.expect("PATCH web/a", `{"weight":0}`, 200, `"weight":0`)
	x.expect("PUT web/a?ttl=1", "10.0.0.6:80", 200, `"weight":0,"tags":["x"]`)
	apitest.Expect(x.t, x.address, fmt.Sprint("GET /v2/keys/services/web/a?wait=true&waitIndex=", last.Index+1), "", 200, `"ttl":1,`)

	// After an expiry, only the PUT brings the instance back. It is drained until it has deregistered.
	time.Sleep(3 * time.Second)
	x.expect("GET web/a", "", 404, "no instance")
	x.expect("PUT web/a?ttl=1", body, 201, `"weight":0`)
	time.Sleep(3 * time.Second)
	x.expect("DELETE web/a", "", 200, `"reason":"stopped renewing"`)
	x.expect("PATCH web/a", `{"weight":1}`, 404, "no instance")
	x.expect("DELETE web/a", "", 404, "no instance")
	x.expect("PUT web/a", body, 201, `"weight":3`)
	x.expect("GET web/a", "", 200, `"key":"/services/web/a"}`)
	x.expect("DELETE web/a", "", 200, `"address":"10.0.0.5:80"`)
	x.expect("GET web", "", 200, `"instances":[]`)

	if got := x.expect("PUT web/h:1?ttl=1.5", "", 201, `"address":"h:1"`, "X-Forwarded-Prefix: /kv").Get("Location"); got != "./h:1" {
		x.t.Errorf("Location behind a proxy: %s", got)
	}
	x.expect("DELETE web/h:1", "", 200, `"ttl":2,`)
}

func (x instanceRoutes) badInput() {
	before := apitest.SetKey(x.t, x.member, "/services/web/a", "a:1")
	for _, method := range []string{"PUT", "PATCH", "DELETE"} {
		body := map[string]string{"PUT": "b:1", "PATCH": `{"weight":0}`}[method]
		for _, path := range []string{
			"web/", "/a", "web/a/", "web/a/b", "web/a%2Fb", "web%2Fa", "web/..", "web/%2E", "../keys", "../keys/services/web/a", "..%2Fkeys/a",
			"web/a%0A", "web/%FF", "web/_a", "_web/a", "web/a?weight=0", "web/a?%zz",
		} {
			x.expect(method+" "+path, body, 400, `"cause"`)
		}
		x.expect(method+" web/a", "value=b:1", 400, "body")
		x.expect(method+" web/a", body, 400, "If-Match", `If-Match: "1"`)
		x.expect(method+" web/a", body, 403, "another origin", "Origin: http://evil.example", "Sec-Fetch-Site: cross-site")
		x.expect(method+" web", body, 405, "")
	}
	for _, ttl := range []string{"", "0", "-1", "500ms", "soon", "100000h", "5&ttl=6"} {
		x.expect("PUT web/a?ttl="+ttl, "b:1", 400, `\"ttl\"`)
	}
	x.expect("PATCH web/a?ttl=5", "{}", 400, "takes none")
	x.expect("PUT web/a", `{"weight":256}`, 400, "256")
	x.expect("PUT web/a", "/"+strings.Repeat("a", 1001), 413, "--max-value-bytes")
	if l, _ := listServices(x.t, x.address, ""); l.Index != before {
		x.t.Errorf("the index has moved from %d to %d", before, l.Index)
	}
	x.expect("PATCH web/a", `{"weight":2}`, 200, `"meta":{},"api"`) // it gets no TTL
}

func (x instanceRoutes) races() {
	const key = "/services/web/raced"
	m := x.member
	renew := func() {
		if _, err := m.Node.Do(x.t.Context(), store.Command{Op: store.OpUpdate, Key: store.ParseKey(key), Refresh: true, HasTTL: true, TTL: 600}, 0); err != nil {
			x.t.Error(err)
		}
	}
	before := func(write func()) { m.beforeWrite.Store(&write) }
	defer m.beforeWrite.Store(nil)
	defer m.copyAt.Store(0)

	x.expect("PUT web/raced?ttl=5", "a:1", 201, "")
	before(sync.OnceFunc(renew))
	x.expect("PATCH web/raced", `{"weight":2}`, 200, `"ttl":600,`)
	before(renew)
	x.expect("PATCH web/raced", `{"weight":3}`, 200, `"weight":3,"tags":[],"meta":{},"ttl":600,`)
	before(sync.OnceFunc(func() { apitest.SetKey(x.t, m.Node, key, `{"weight":0}`) }))
	x.expect("PUT web/raced", "b:1", 200, `"address":"b:1","host":"b","port":1,"weight":0`)

	m.copyAt.Store(apitest.SetKey(x.t, m.Node, key, "a:1"))
	x.expect("PATCH web/raced", `{"weight":0}`, 200, `"weight":0`)
	x.expect("PUT web/raced", "a:1", 200, `"weight":0`)
	x.expect("PATCH web/raced", `{"weight":1}`, 200, "") // no change, by the copy
	apitest.Expect(x.t, x.address, "GET /v2/keys"+key+"?quorum=true", "", 200, `"value":"a:1"`)
	x.expect("DELETE web/raced", "", 200, "")
	x.expect("GET web/raced", "", 404, "")
	x.expect("PUT web/raced", "a:1", 201, "")
}

func (x instanceRoutes) besideRegistry() {
	c, err := client.New(client.Config{Endpoints: []string{x.address}, Transport: apitest.HTTPClient(x.t).Transport})
	if err != nil {
		x.t.Fatal(err)
	}
	defer c.Close()
	registry := recipe.Registry{Client: c, Dir: "/services/db", TTL: 2 * time.Second}
	ctx, cancel := context.WithCancel(x.t.Context())
	var registered sync.WaitGroup
	defer registered.Wait()
	defer cancel()
	registered.Go(func() {
		if err := registry.Register(ctx, "http://a"); err != nil {
			x.t.Error(err)
		}
	})
	x.expect("PUT db/b", "b:1", 201, "")
	poll.Until(x.t, "both are listed", func() bool {
		addresses, _ := registry.Addresses(ctx)
		return fmt.Sprint(addresses) == "[b:1 http://a]"
	})
	x.expect("PATCH db/http:%252F%252Fa", `{"weight":0}`, 200, `"address":"http://a"`)
	if err := registry.SetWeight(ctx, "b:1", 0); err != nil {
		x.t.Fatal(err)
	}
	time.Sleep(3 * time.Second)
	x.expect("PUT db/b", "b:1", 200, `"weight":0`)
	x.expect("GET db/http:%252F%252Fa", "", 200, `"weight":0`)
}

// otherKeys has the keys that are no instances of v2.
func (x instanceRoutes) otherKeys() {
	apitest.PutService(x.t, apitest.AwaitV3(x.t, x.member.Node), "/web/v3", `{"Addr":"c:1"}`, 0)
	x.expect("GET web/v3", "", 200, `"api":"v3"`)
	x.expect("PUT web/v3", "c:1", 409, "v3 key")
	x.expect("PATCH web/v3", `{"weight":0}`, 409, "v3 key")
	x.expect("DELETE web/v3", "", 409, "v3 key")
	apitest.SetKey(x.t, x.member, "/services/web/v3", "both:1")
	x.expect("DELETE web/v3", "", 200, "both:1")

	for _, key := range []string{"web/bad", "web/worse", "web/dir/deep", "value"} {
		apitest.SetKey(x.t, x.member, "/services/"+key, "{")
	}
	x.expect("GET web/bad", "", 404, "not valid JSON")
	x.expect("PATCH web/bad", `{"weight":0}`, 404, "not valid JSON")
	x.expect("PUT web/bad", `{"weight":2}`, 201, `"weight":2`)
	x.expect("DELETE web/worse", "", 200, `"id":"worse"`)
	x.expect("PUT web/dir", "a:1", 400, "directory")
	x.expect("DELETE web/dir", "", 400, "directory")
	x.expect("PUT value/a", "a:1", 400, "directory")
}

func (x instanceRoutes) permissions() {
	apitest.AddUser(x.t, x.member, "one", "/services/app/a", "/services/app/a")
	apitest.AddUser(x.t, x.member, "reader", "/services/app/*", "")
	apitest.AddUser(x.t, x.member, "writer", "", "/services/app/*")
	apitest.EnableAuth(x.t, x.member)
	one := apitest.Basic("one:pw")
	x.expect("PUT app/a", "a:1", 201, "", one)
	x.expect("PUT app/b", "b:1", 401, "", one)
	x.expect("GET app/a", "", 200, "a:1", apitest.Basic("reader:pw"))
	x.expect("GET app/a", "", 401, "", apitest.Basic("writer:pw"))
	x.expect("GET web/v3", "", 401, "", one)
	for _, user := range [][]string{nil, {apitest.Basic("reader:pw")}, {apitest.Basic("writer:pw")}} {
		x.expect("PUT app/a", "a:1", 401, "", user...)
		x.expect("PATCH app/a", "{}", 401, "", user...)
		x.expect("DELETE app/a", "", 401, "", user...)
	}
	x.expect("PUT app/a", "a:1", 200, "", one)
	x.expect("PATCH app/a", `{"weight":0}`, 200, "", one)
	x.expect("DELETE app/a", "", 200, "", one)
}
