package services_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/store"
)

// onInstanceRoutes runs each part on a member of its own, through a gateway.
func onInstanceRoutes(t *testing.T, parts map[string]func(instanceRoutes)) {
	t.Parallel()
	for name, part := range parts {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				m := &racedMember{Node: clustertest.Start(t, clustertest.Options{Groups: 2}).Nodes[0]}
				part(instanceRoutes{t, m, apitest.ServeGateway(t, apitest.Serve(t, m, httpapi.Config{}))})
			})
		})
	}
}

// expectStates compares all instances with words such as web/a=3 for a weight, and web/b=3(reason) for one that is down.
func (x instanceRoutes) expectStates(want string, headers ...string) service.Listing {
	x.t.Helper()
	l, _ := listServices(x.t, x.address, "down=true&quorum=true", headers...)
	var words []string
	for _, s := range l.Services {
		for _, in := range s.Instances {
			words = append(words, fmt.Sprintf("%s/%s=%d", s.Name, in.ID, in.Weight))
		}
		for _, in := range s.Down {
			words = append(words, fmt.Sprintf("%s/%s=%d(%s)", s.Name, in.ID, in.Weight, in.Reason))
		}
	}
	if got := strings.Join(words, " "); got != want {
		x.t.Errorf("got %s, want %s", got, want)
	}
	return l
}

func (x instanceRoutes) request(line, body string, status int, text string, headers ...string) {
	x.t.Helper()
	apitest.Expect(x.t, x.address, line, body, status, text, headers...)
}

func (x instanceRoutes) registry(name string) recipe.Registry { return x.registryAs("", name) }

// registryAs returns the registry of a user of apitest.AddUser, or of a guest.
func (x instanceRoutes) registryAs(user, name string) recipe.Registry {
	config := client.Config{Endpoints: []string{x.address}, Transport: apitest.HTTPClient(x.t).Transport}
	if user != "" {
		config.Username, config.Password = user, "pw"
	}
	c, err := client.New(config)
	if err != nil {
		x.t.Fatal(err)
	}
	x.t.Cleanup(func() { c.Close() })
	return recipe.Registry{Client: c, Dir: "/services/" + name}
}

// checked runs RegisterChecked until the test ends, and returns a function that reports a result and lets it take effect.
func (x instanceRoutes) checked(name, address string, weight int) (report func(*recipe.DownError)) {
	registry, results := x.registry(name), make(chan *recipe.DownError)
	ctx, cancel := context.WithCancel(context.WithoutCancel(x.t.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		if _, err := registry.RegisterChecked(ctx, address, recipe.Attributes{Weight: &weight}, results); err != nil {
			x.t.Error(err)
		}
	})
	x.t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return func(f *recipe.DownError) {
		results <- f
		time.Sleep(time.Second)
	}
}

func TestDownInstances(t *testing.T) {
	onInstanceRoutes(t, map[string]func(instanceRoutes){
		"reports": instanceRoutes.downReports, "expiries": instanceRoutes.expiries, "limit": instanceRoutes.limitOfRecords,
		"permanent": instanceRoutes.permanentInstances, "permissions": instanceRoutes.downPermissions, "flapping": instanceRoutes.flapping,
		"empty": instanceRoutes.emptyServices, "removal": instanceRoutes.removalIfDown,
	})
}

func (x instanceRoutes) downReports() {
	x.expect("PUT web/a?ttl=600", `{"address":"a:1","weight":3,"tags":["x"]}`, 201, "")
	x.expect("PUT web/a/down", `{"reason":"sick","output":"disk full"}`, 200, `"down":{"reason":"sick","output":"disk full","since":"20`)
	first := x.expectStates("web/a=3(sick)").Services[0].Down[0]
	x.expect("GET web/a", "", 404, "no instance")
	x.request("GET /v2/cluster", "", 200, "all instances of the service web are down (1)")
	x.expect("GET web", "", 200, `"instances":[],"skipped":[]`)
	x.expect("GET web?down=true&tag=x", "", 200, `"reason":"sick"`)
	x.expect("GET web?down=true&tag=y", "", 200, `"instances":[],"skipped"`)
	x.expect("GET web?down=true&format=prometheus", "", 200, "[]")

	// A further report keeps the time, and wakes only those who have asked what is down.
	for query, wakes := range map[string]bool{"": false, "&down=true": true} {
		l, _ := listServices(x.t, x.address, "")
		began := time.Now()
		var reporting sync.WaitGroup
		reporting.Go(func() {
			time.Sleep(2 * time.Second)
			x.expect("PUT web/a/down", `{"reason":"sick`+query+`"}`, 200, "")
		})
		listServices(x.t, x.address, "wait=true&timeout=5&view="+l.View+query)
		if woke := time.Since(began) < 5*time.Second; woke != wakes {
			x.t.Errorf("a follower with %q woke: %v", query, woke)
		}
		reporting.Wait()
	}
	x.expect("PUT web/a/down", `{"reason":"worse"}`, 200, "")
	if later := x.expectStates("web/a=3(worse)").Services[0].Down[0]; !later.Since.Equal(first.Since) {
		x.t.Errorf("since %s, and then since %s", first.Since, later.Since)
	}
	x.request("GET /v2/keys/services/web/_down/a", "", 200, `"ttl":8640`)

	// It returns with its own weight, unless an operator has set one.
	x.expect("PUT web/a?ttl=600", `{"weight":4}`, 201, `"weight":4`)
	x.request("GET /v2/keys/services/web/_down", "", 404, "")
	x.expect("PUT web/a/down", `{"reason":"sick"}`, 200, "")
	x.expect("PATCH web/a", `{"weight":7}`, 200, `"reason":"sick"`)
	x.expect("PUT web/a/down", `{"reason":"sick","weight":4}`, 200, `"weight":7`)
	x.expect("PUT web/a?ttl=600", `{"weight":4}`, 201, `"weight":7`)

	// One that has never been up can be down. Its record does not keep a user from removing the empty service.
	x.expect("PUT db/b:1/down", `{"reason":"starting"}`, 200, `"address":"b:1"`)
	x.expect("PUT web/b/down", `{"reason":"starting"}`, 200, "")
	x.request("DELETE /v2/keys/services/db?dir=true", "", 200, `"key":"/services/db"`)
	x.request("DELETE /v2/keys/services/web?dir=true", "", 403, `"cause":"/services/web"`)
	x.expectStates("web/a=7 web/b=1(starting)")

	for _, body := range []string{"", "a:1", "null", `{"reason":""}`, `{"reason":"a\nb"}`, `{"reason":"a","wieght":0}`, `{"reason":"a","output":1}`,
		`{"reason":"` + strings.Repeat("x", 257) + `"}`, `{"reason":"a","output":"` + strings.Repeat("x", 1025) + `"}`} {
		x.expect("PUT web/a/down", body, 400, `"cause"`)
	}
	x.expect("PUT web/a/down?ttl=5", `{"reason":"a"}`, 400, "takes none")
}

func (x instanceRoutes) expiries() {
	x.expect("PUT web/a?ttl=1", `{"weight":0}`, 201, "")
	x.request("PUT /v2/keys/services/web/b?ttl=1&value=b:1", "", 201, "")
	x.request("PUT /v2/keys/services/web/broken?ttl=1&value={", "", 201, "")
	time.Sleep(3 * time.Second)
	x.expectStates("web/a=0(stopped renewing) web/b=1(stopped renewing)")

	// A program that writes its key ends its record too.
	x.request("PUT /v2/keys/services/web/b?value=b:1", "", 201, "")
	x.expectStates("web/b=1 web/a=0(stopped renewing)")
	time.Sleep(time.Second)
	x.request("DELETE /v2/keys/services/web/b", "", 200, "")
	x.expectStates("web/a=0(stopped renewing)")

	// The operator's removal is final, although the key's last event is still its expiry.
	x.request("DELETE /v2/keys/services/web/_down/a", "", 200, "")
	x.expect("PUT web/a?ttl=1", "a:1", 201, `"weight":1`)

	// The drain survives even if the instance returns before its expiry is recorded.
	x.expect("PATCH web/a", `{"weight":0}`, 200, "")
	var isFirst atomic.Bool
	isFirst.Store(true)
	x.member.beforeWrite.Store(new(func() {
		if isFirst.Swap(false) {
			time.Sleep(5 * time.Second)
		}
	}))
	time.Sleep(3 * time.Second)
	x.expectStates("")
	x.expect("PUT web/a?ttl=600", "a:1", 201, `"weight":0`)
	time.Sleep(5 * time.Second)
	x.request("GET /v2/keys/services/web/_down/a", "", 404, "")
}

func (x instanceRoutes) removalIfDown() {
	x.expect("DELETE web/a/down", "", 404, "no instance")
	x.expect("PUT web/a/down", `{"reason":"sick"}`, 200, "")
	x.expect("DELETE web/a/down", "", 200, `"reason":"sick"`)
	x.expect("DELETE web/a/down", "", 404, "no instance")

	x.expect("PUT web/a/down", `{"reason":"sick"}`, 200, "")
	x.beforeNextWrite(func() { x.register("web/a", 3) })
	x.expect("DELETE web/a/down", "", 409, "nothing was removed")
	x.expectStates("web/a=3")
}

func (x instanceRoutes) limitOfRecords() {
	for i := range service.MaxDown + 2 {
		x.expect(fmt.Sprintf("PUT web/%03d/down", 200-i), `{"reason":"gone"}`, 200, "")
	}
	l, _ := listServices(x.t, x.address, "down=true")
	if down := l.Services[0].Down; len(down) != service.MaxDown || down[len(down)-1].ID != "198" {
		x.t.Errorf("%d records, up to %s", len(down), down[len(down)-1].ID)
	}
}

func (x instanceRoutes) permanentInstances() {
	const permanent = `"meta":{},"api"`
	apitest.SetKey(x.t, x.member, "/services/db/1", "a:1")
	x.expect("PUT db/1", "a:1", 200, permanent)
	x.expect("PUT db/1", "b:1", 200, permanent)
	x.expect("PUT db/1/down", `{"reason":"sick"}`, 200, "")
	x.expect("PUT db/1", "b:1", 201, permanent)
	x.expect("PUT db/1?ttl=60", "b:1", 200, `"ttl":60`)
	x.expect("PUT db/1", "b:1", 200, `"ttl":15`)

	// A member that lags still sees the TTL.
	x.member.copyAt.Store(apitest.SetKey(x.t, x.member, "/services/db/1", "b:1") - 1)
	x.expect("PUT db/1", "b:1", 200, permanent)
}

func (x instanceRoutes) downPermissions() {
	apitest.AddUser(x.t, x.member, "one", "/services/app/a", "/services/app/a")
	apitest.AddUser(x.t, x.member, "reader", "/services/app/*", "")
	x.expect("PUT web/a/down", `{"reason":"secret"}`, 200, "")
	x.request("PUT /v2/drains/a", `{"reason":"secret"}`, 200, "")
	apitest.EnableAuth(x.t, x.member)
	one, reader := apitest.Basic("one:pw"), apitest.Basic("reader:pw")
	x.expect("PUT app/a/down", `{"reason":"sick"}`, 200, "", one)
	x.expect("PUT app/b/down", `{"reason":"sick"}`, 401, "", one)
	x.expect("PUT app/a/down", `{"reason":"sick"}`, 401, "", reader)
	if l := x.expectStates("app/a=1(sick)", reader); len(l.Drains) > 0 {
		x.t.Errorf("the reader of one service sees %v", l.Drains)
	}
	x.expect("PUT app/a", "", 201, `"weight":0`, one)
	x.expect("DELETE app/a", "", 200, "", one)
}

func (x instanceRoutes) flapping() {
	report := x.checked("web", "a:1", 3)
	for i := range 5 {
		report(nil)
		x.expectStates(fmt.Sprint("web/a:1=", 3*max(1-i, 0)))
		x.expect("PATCH web/a:1", `{"weight":0}`, 200, "")
		report(&recipe.DownError{Reason: fmt.Sprint("failure\n", i)})
		x.expectStates(fmt.Sprintf("web/a:1=0(failure %d)", i))
	}

	// While the check keeps failing, only a new reason is written.
	fail := func(seconds int) {
		for i := range seconds {
			report(&recipe.DownError{Reason: "another", Output: fmt.Sprint(i)})
		}
	}
	fail(20)
	before := x.expectStates("web/a:1=0(another)")
	fail(60)
	if after := x.expectStates("web/a:1=0(another)"); after.Index != before.Index {
		x.t.Errorf("the index has moved from %d to %d", before.Index, after.Index)
	}
}

func (x instanceRoutes) emptyServices() {
	for _, name := range []string{"db", "old"} {
		x.register(name+"/a:1", 1)
		x.expect("DELETE "+name+"/a:1", "", 200, "")
	}
	apitest.PutService(x.t, apitest.AwaitV3(x.t, x.member.Node), "/_retired/old", "yes", 0)
	x.request("GET /v2/services?down=true", "", 200, `{"name":"db","instances":[]},{"name":"old","instances":[],"retired":true}`)
	_, report := apitest.Request(x.t, x.address, "GET", "/v2/cluster", "")
	if !strings.Contains(report, "the service db has no instance") || strings.Contains(report, "service old") {
		x.t.Errorf("the report is %s", report)
	}
}

// mutedMember never gets its writes through, like a leader that dies just after an expiry.
type mutedMember struct{ *cluster.Node }

func (mutedMember) Do(context.Context, store.Command, uint64) (cluster.Answer, error) {
	return cluster.Answer{}, cluster.ErrTimeout
}

func TestExpiryIsRecordedAcrossAChangeOfLeader(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		apitest.SetKey(t, c.Nodes[0], "/elected", "")
		leader := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.Status().Leader == n.Status().ID })
		apitest.Serve(t, mutedMember{c.Nodes[leader]}, httpapi.Config{})
		apitest.Serve(t, c.Nodes[(leader+1)%3], httpapi.Config{})
		x := instanceRoutes{t: t, address: apitest.Serve(t, c.Nodes[(leader+2)%3], httpapi.Config{})}
		x.expect("PUT web/a?ttl=2", `{"weight":0}`, 201, "")
		x.expect("PUT web/b?ttl=3", "", 201, "")
		x.request("GET /v2/keys/services/web/a?wait=true", "", 200, `"action":"expire"`)
		c.Stop(leader)
		time.Sleep(20 * time.Second)
		x.expectStates("web/a=0(stopped renewing) web/b=1(stopped renewing)")
		_, history := apitest.Request(t, x.address, "GET", "/v2/history/services/web/_down/a", "")
		if n := strings.Count(history, `"action"`); n != 1 {
			t.Errorf("the record was written %d times: %s", n, history)
		}
		x.expect("PUT web/a", "", 201, `"weight":0`)
	})
}

func TestExpiryIsRecordedAfterARestart(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		node := clustertest.Start(t, clustertest.Options{}).Nodes[0]
		expiring := store.Command{Op: store.OpSet, Key: store.ParseKey("/services/web/a"), HasTTL: true, TTL: 1, Expiration: time.Now().UnixNano()}
		if _, err := node.Do(t.Context(), expiring, 0); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		x := instanceRoutes{t: t, address: apitest.Serve(t, node, httpapi.Config{})}
		time.Sleep(time.Second)
		x.expectStates("web/a=1(stopped renewing)")
		if n := node.Status().Watchers; n != 0 {
			t.Errorf("%d watchers without a client", n)
		}
	})
}
