package services_test

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func TestDrainedHosts(t *testing.T) {
	onInstanceRoutes(t, map[string]func(instanceRoutes){
		"weights": instanceRoutes.drainedWeights, "refusals": instanceRoutes.drainRefusals, "races": instanceRoutes.drainRaces,
		"registry": instanceRoutes.drainedRegistry, "many": instanceRoutes.drainOfMany, "pruning": instanceRoutes.pruning,
		"rejected registry": instanceRoutes.rejectedRegistry, "lost record": instanceRoutes.lostRecord,
		"restarts": instanceRoutes.drainedRestarts, "authors": instanceRoutes.drainAuthors, "crowd": instanceRoutes.drainedCrowd,
		"direct writes": instanceRoutes.drainOfDirectWrites, "lost spare": instanceRoutes.drainWithLostSpare,
		"state": instanceRoutes.hostState,
	})
}

func (x instanceRoutes) register(path string, weight int) {
	x.t.Helper()
	x.expect("PUT "+path+"?ttl=600", fmt.Sprintf(`{"weight":%d}`, weight), 201, "")
}

// beforeNextWrite runs f once, between the read and the write of the next request.
func (x instanceRoutes) beforeNextWrite(f func()) {
	var done atomic.Bool
	x.member.beforeWrite.Store(new(func() {
		if !done.Swap(true) {
			f()
		}
	}))
}

func (x instanceRoutes) drainedWeights() {
	x.register("web/a:1", 3)
	x.register("web/a:2", 0)
	x.register("web/ab:1", 1)
	x.expect("PUT web/a:3/down", `{"reason":"sick","weight":4}`, 200, "")
	x.expect("PUT web/a:4?ttl=3", `{"weight":5}`, 201, "")
	x.request("PUT /v2/drains/a", `{"reason":"new disk"}`, 200, `"address":"a:1","weight":3`)
	x.expect("GET web/a:1", "", 200, `"weight":0,"tags":[],"meta":{},"ttl":`)
	x.request("PUT /v2/drains/a", "", 200, `"reason":"new disk"`)

	// Instances that return, restart, are new or move to the host are drained too.
	x.register("web/a:3", 4)
	x.expect("DELETE web/a:1", "", 200, "")
	x.register("web/a:1", 6)
	x.register("db/a:5", 7)
	x.expect("PUT db/moves?ttl=600", `{"address":"b:1","weight":8}`, 201, "")
	x.expect("PATCH db/moves", `{"address":"a:6"}`, 200, `"weight":0`)
	x.expect("PATCH db/moves", `{"address":"b:1"}`, 200, `"weight":8`)
	x.expect("PATCH db/a:5", `{"weight":9}`, 200, `the host a is drained`)
	x.register("db/a:7", 2)
	x.expect("PATCH db/a:7", `{"weight":0}`, 200, "")
	time.Sleep(5 * time.Second)
	l := x.expectStates("db/a:5=0 db/a:7=0 db/moves=8 web/a:1=0 web/a:2=0 web/a:3=0 web/ab:1=1 web/a:4=0(stopped renewing)")
	if len(l.Drains) != 1 || l.Drains[0].Host != "a" || l.Drains[0].Reason != "new disk" {
		x.t.Errorf("the drains are %v", l.Drains)
	}

	x.request("DELETE /v2/drains/a", "", 200, `"address":"a:4","weight":5,"down":true`)
	x.expect("PUT web/a:4", "", 201, "")
	x.expectStates("db/a:5=9 db/a:7=0 db/moves=8 web/a:1=6 web/a:2=0 web/a:3=4 web/a:4=5 web/ab:1=1")
	x.request("DELETE /v2/drains/a", "", 404, "not drained")
	x.request("GET /v2/keys/services/_drained", "", 404, "")
}

func (x instanceRoutes) drainRefusals() {
	x.register("web/a:1", 1)
	x.register("web/b:1", 0)
	x.register("db/[fd00::1]:1", 1)
	x.request("PUT /v2/drains/c", "", 404, "no instance is registered")
	x.request("PUT /v2/drains/a", "", 409, "no serving instance left: web;")
	for _, host := range []string{"a:1", "[fd00::1]", "..", "a%2Fb", "a?force=true"} {
		x.request("PUT /v2/drains/"+host, "", 400, `"cause"`)
	}
	for _, body := range []string{"reason=x", `{"forse":true}`, `{"reason":"a\nb"}`, `{} {}`} {
		x.request("PUT /v2/drains/a", body, 400, `"cause"`)
	}
	if l := x.expectStates("db/[fd00::1]:1=1 web/a:1=1 web/b:1=0"); len(l.Drains) > 0 {
		x.t.Errorf("the drains are %v", l.Drains)
	}
	x.request("PUT /v2/drains/b", "", 200, "") // it takes nothing away
	x.request("PUT /v2/drains/c", `{"force":false,"Force":true}`, 400, "given twice")
	x.request("PUT /v2/drains/c", `{"Force":true,"reason":"a\ud83d"}`, 200, "a\ufffd")
	x.request("PUT /v2/drains/fd00::1", `{"force":true}`, 200, "")

	space := apitest.AwaitV3(x.t, x.member.Node)
	apitest.PutService(x.t, space, "/web/here", `{"address":"a:2"}`, 0)
	x.request("PUT /v2/drains/a", "", 409, "no serving instance left")
	apitest.PutService(x.t, space, "/web/there", `{"address":"d:2"}`, 0)
	x.request("PUT /v2/drains/a", "", 409, "still get traffic: /services/web/here;")
	x.expectStates("db/[fd00::1]:1=0 web/a:1=0 web/b:1=0 web/here=1 web/there=1")

	apitest.AddUser(x.t, x.member, "web", "/services/*", "/services/web/*")
	apitest.AddUser(x.t, x.member, "hosts", "/services/*", "/services/_drained/*")
	apitest.AddUser(x.t, x.member, "operator", "", "/services/*")
	apitest.EnableAuth(x.t, x.member)
	for _, user := range [][]string{nil, {apitest.Basic("web:pw")}, {apitest.Basic("hosts:pw")}} {
		x.request("PUT /v2/drains/e", `{"force":true}`, 401, "", user...)
		x.request("DELETE /v2/drains/a", "", 401, "", user...)
	}
	x.request("PUT /v2/drains/e", `{"force":true}`, 200, `"user":"operator"`, apitest.Basic("operator:pw"))
	x.request("DELETE /v2/drains/a", "", 200, `"instances":[]`, apitest.Basic("operator:pw"))
}

// Once it has found an instance that serves elsewhere, a drain parses only the values that may have its host.
func (x instanceRoutes) drainOfDirectWrites() {
	write := func(id, value string) {
		x.request("PUT /v2/keys/services/web/"+id+"?value="+url.QueryEscape(value), "", 201, "")
	}
	write("!first", "b:2")
	write("escaped", `{"address":"\u007a:1"}`)
	write("%257A:2", "")
	write("broken", "{")
	write("moved", "b:1")
	synctest.Wait() // the member removes the record of a key that has just been created
	write("_down/broken", `{"value":"z:3"}`)
	write("_down/moved", `{"value":"z:4"}`)
	x.request("PUT /v2/drains/z", `{"force":true}`, 200, `"instances":[`+
		`{"service":"web","id":"%7A:2","address":"z:2","weight":1,"down":false},`+
		`{"service":"web","id":"escaped","address":"z:1","weight":1,"down":false},`+
		`{"service":"web","id":"broken","address":"z:3","weight":1,"down":true}]`)
}

// A drain lists one serving instance on another host. If that stops just then, the next one counts.
func (x instanceRoutes) drainWithLostSpare() {
	x.register("web/a:1", 0)
	x.register("web/b:1", 1)
	x.register("web/c:1", 1)
	x.register("web/z:1", 1)
	synctest.Wait()
	var done atomic.Bool
	x.member.beforeRead.Store(new(func(key string) {
		if key == "/services/web/b:1" && !done.Swap(true) {
			x.expect("PATCH web/b:1", `{"weight":0}`, 200, "")
		}
	}))
	x.request("PUT /v2/drains/z", "", 200, "")
	x.expectStates("web/a:1=0 web/b:1=0 web/c:1=1 web/z:1=0")
}

func (x instanceRoutes) drainRaces() {
	x.register("web/a:1", 1)
	x.register("web/b:1", 1)
	x.beforeNextWrite(func() { x.request("PUT /v2/drains/b", "", 200, "") })
	x.request("PUT /v2/drains/a", "", 409, "no serving instance left")

	x.beforeNextWrite(func() { x.request("DELETE /v2/drains/b", "", 200, "") })
	x.register("web/b:2", 2)
	x.beforeNextWrite(func() { x.register("web/a:2", 3) })
	x.request("PUT /v2/drains/a", "", 200, "")
	x.beforeNextWrite(func() { x.request("PUT /v2/drains/c", `{"force":true}`, 200, "") })
	x.register("web/c:1", 4)
	x.expectStates("web/a:1=0 web/a:2=0 web/b:1=1 web/b:2=2 web/c:1=0")

	x.beforeNextWrite(func() { x.register("web/a:3", 5) })
	x.request("DELETE /v2/drains/a", "", 200, "")
	x.expectStates("web/a:1=1 web/a:2=3 web/a:3=5 web/b:1=1 web/b:2=2 web/c:1=0")
}

// A running registration sees the drain's 0, and gets its weight back all the same.
func (x instanceRoutes) drainedRegistry() {
	sick := &recipe.DownError{Reason: "sick"}
	report := x.checked("web", "a:1", 3)
	report(nil)
	x.request("PUT /v2/drains/a", `{"force":true}`, 200, "")
	report(sick)
	report(nil)
	x.expectStates("web/a:1=0")
	report(sick)
	x.request("DELETE /v2/drains/a", "", 200, "")
	report(nil)
	x.expectStates("web/a:1=3")
}

// A registry that the route rejects must not write its key, because that would send traffic to a drained host.
func (x instanceRoutes) rejectedRegistry() {
	expectRejection := func(r recipe.Registry, address, cause string) {
		x.t.Helper()
		ctx, cancel := context.WithTimeout(x.t.Context(), time.Minute)
		defer cancel()
		if err := r.Register(ctx, address); !strings.Contains(fmt.Sprint(err), cause) {
			x.t.Errorf("registering %q: %v, want %q", address, err, cause)
		}
	}
	x.request("PUT /v2/drains/a", `{"force":true}`, 200, "")
	apitest.PutService(x.t, apitest.AwaitV3(x.t, x.member.Node), "/web/a:1", `{"address":"a:1","weight":0}`, 0)
	expectRejection(x.registry("web"), "a:1", "the instance is the v3 key")
	expectRejection(x.registry("web"), "a:\t2", "without control characters")

	apitest.AddUser(x.t, x.member, "writer", "", "/services/web/*")
	apitest.AddUser(x.t, x.member, "both", "/services/web/*", "/services/web/*")
	apitest.EnableAuth(x.t, x.member)
	const cannotRead = "has no permission to read /services/web/a:3"
	expectRejection(x.registryAs("writer", "web"), "a:3", cannotRead)
	if err := x.registryAs("writer", "web").CheckAccess(x.t.Context(), "a:3"); !strings.Contains(fmt.Sprint(err), cannotRead) {
		x.t.Errorf("the access of a user who may only write: %v", err)
	}
	if err := x.registryAs("both", "web").CheckAccess(x.t.Context(), "a:3"); err != nil {
		x.t.Error(err)
	}
}

func (x instanceRoutes) drainOfMany() {
	const n = 450 // more than one batch has
	for i := range n {
		apitest.SetKey(x.t, x.member, fmt.Sprint("/services/web/a:", i+1), "")
	}
	for _, step := range []struct {
		method, body string
		weight       int
	}{{"PUT", `{"force":true}`, 0}, {"DELETE", "", 1}} {
		x.request(step.method+" /v2/drains/a", step.body, 200, "")
		l, _ := listServices(x.t, x.address, "")
		for _, in := range l.Services[0].Instances {
			if in.Weight != step.weight || in.TTL != 0 {
				x.t.Fatalf("after %s: %+v", step.method, in)
			}
		}
	}
}

func (x instanceRoutes) pruning() {
	x.register("web/a:1", 1)
	x.expect("PUT db/a:2/down", `{"reason":"sick"}`, 200, "")
	x.request("PUT /v2/drains/a", `{"force":true}`, 200, "")
	x.request("PUT /v2/settings/services?prune=true&hidden=true", `{"web":{"b":"b:1"}}`, 200, "", "Content-Type: application/json")
	if l := x.expectStates("db/a:2=1(sick) web/b=1"); len(l.Drains) != 1 {
		x.t.Errorf("the drains are %v", l.Drains)
	}
}

// Without a down record, only the registration knows its weight.
func (x instanceRoutes) lostRecord() {
	report := x.checked("web", "a:1", 3)
	report(nil)
	x.expect("PATCH web/a:1", `{"weight":7}`, 200, "")
	time.Sleep(time.Second)
	x.request("PUT /v2/drains/a", `{"force":true}`, 200, "")
	time.Sleep(time.Second)
	report(&recipe.DownError{Reason: "sick"})
	x.request("DELETE /v2/keys/services/web/_down/a:1", "", 200, "")
	x.request("DELETE /v2/drains/a", "", 200, "")
	report(nil)
	x.expectStates("web/a:1=7")

	// A drain by hand outlasts an expiry.
	x.request(`PUT /v2/keys/services/web/a:1?ttl=1&value={"weight":0}`, "", 200, "")
	time.Sleep(10 * time.Second)
	x.expectStates("web/a:1=0")
}

func (x instanceRoutes) drainedRestarts() {
	ids := []string{"web/a:1", "web/a:2", "web/a:3", "web/a:4", "web/a:5", "web/a:6"}
	restart := func(weight int) {
		for _, id := range ids {
			x.expect("DELETE "+id, "", 200, "")
			x.register(id, weight)
		}
	}
	for _, id := range ids {
		x.register(id, 3)
	}
	x.expect("PATCH web/a:1", `{"weight":7}`, 200, "")
	x.expect("PATCH web/a:2", `{"weight":0}`, 200, "")
	x.expect("PATCH web/a:6", `{"weight":9}`, 200, "")
	x.request(`PUT /v2/keys/services/web/a:6?value={"weight":2}`, "", 200, "") // that outdates the override
	x.request("PUT /v2/drains/a", `{"force":true}`, 200, "")
	x.expect("PATCH web/a:3", `{"weight":8}`, 200, "")
	x.expect("PATCH web/a:4", `{"weight":0}`, 200, "")
	x.expect("PUT web/a:1/down", `{"reason":"shutting down"}`, 200, "")
	restart(3)
	restart(4)
	x.expect("PUT web/a:3/down", `{"reason":"not ready"}`, 200, "")
	x.register("web/a:3", 4) // the libraries always ask for their own weight
	x.request("DELETE /v2/drains/a", "", 200, "")
	x.expectStates("web/a:1=7 web/a:2=0 web/a:3=8 web/a:4=0 web/a:5=4 web/a:6=4")

	restart(5)
	x.expectStates("web/a:1=5 web/a:2=5 web/a:3=5 web/a:4=5 web/a:5=5 web/a:6=5")
	x.request("GET /v2/keys/services/_weights", "", 404, "")
}

func (x instanceRoutes) drainAuthors() {
	const first = `"reason":"disk","user":"ann","since":"2001-01-01T00:00:00Z"`
	apitest.SetKey(x.t, x.member, "/services/_drained/a", "{"+first+"}")
	apitest.AddUser(x.t, x.member, "bob", "/services/*", "/services/*")
	apitest.EnableAuth(x.t, x.member)
	bob := apitest.Basic("bob:pw")
	x.request("PUT /v2/drains/a", `{"force":true}`, 200, first, bob)
	x.request("PUT /v2/drains/a", `{"force":true,"reason":"disk"}`, 200, first, bob)
	x.request("PUT /v2/drains/a", `{"force":true,"reason":"kernel"}`, 200, `"reason":"kernel","user":"bob"`, bob)
	if since := x.expectStates("", bob).Drains[0].Since; since.Year() == 2001 {
		x.t.Errorf("the new reason dates from %s", since)
	}
}

func (x instanceRoutes) hostState() {
	const web = `{"service":"web","id":"a:1","address":"a:1","weight":5,"down":false}`
	const db = `{"service":"db","id":"a:2","address":"a:2","weight":3,"down":true}`
	x.register("web/a:1", 5)
	x.register("web/b:1", 1)
	x.expect("PUT db/a:2/down", `{"reason":"sick","weight":3}`, 200, "")
	x.request("GET /v2/drains/a", "", 200, `{"host":"a","instances":[`+db+","+web+"]}")
	x.request("PUT /v2/drains/a", `{"reason":"disk"}`, 200, "")
	x.request("PUT /v2/drains/c", `{"force":true}`, 200, "")
	x.request("GET /v2/drains/a", "", 200, `"drain":{"host":"a","reason":"disk"`)
	x.request("GET /v2/drains/a", "", 200, db+","+web)
	x.request("GET /v2/drains/a", `{"force":true}`, 400, "takes no body")

	apitest.AddUser(x.t, x.member, "web", "/services/web/*", "/services/web/*")
	apitest.AddUser(x.t, x.member, "other", "/other/*", "")
	apitest.EnableAuth(x.t, x.member)
	owner := apitest.Basic("web:pw")
	x.request("GET /v2/drains/a", "", 200, `"drain":{"host":"a","reason":"","user":""`, owner)
	x.request("GET /v2/drains/a", "", 200, `"instances":[`+web+"]", owner)
	x.request("GET /v2/drains/c", "", 200, `{"host":"c","instances":[]}`, owner)
	x.request("GET /v2/drains/a", "", 401, "", apitest.Basic("other:pw"))
}

func (x instanceRoutes) drainedCrowd() {
	const n = 40
	x.request("PUT /v2/drains/a", `{"force":true}`, 200, "")
	var writes atomic.Int64
	x.member.beforeWrite.Store(new(func() {
		writes.Add(1)
		time.Sleep(time.Millisecond)
	}))
	var registering sync.WaitGroup
	for i := range n {
		registering.Go(func() { x.register(fmt.Sprint("web/a:", i+1), 2) })
	}
	registering.Wait()
	if got := writes.Load(); got > n {
		x.t.Errorf("%d registrations took %d writes", n, got)
	}
	if _, body := apitest.Request(x.t, x.address, "DELETE", "/v2/drains/a", ""); strings.Count(body, `"weight":2`) != n {
		x.t.Errorf("the drain ends with %s", body)
	}
}
