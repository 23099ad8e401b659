package services_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestServicesOfBothAPIsUnderAuth(t *testing.T) {
	t.Parallel()
	m := apitest.StartTwoAPIs(t)
	m.SetUnified(true)
	space := apitest.AwaitV3(t, m.Node)
	for _, key := range []string{"app/a", "app/c", "db/a"} {
		apitest.SetKey(t, m, "/services/"+key, "h:2")
	}
	for _, key := range []string{"/app/a", "/app/b/deep", "/app-2/\xff", "/app/_hidden", "/_hidden/a", "0", "/db/b"} {
		apitest.PutService(t, space, key, `{"address":"h:3"}`, 0)
	}
	m.ChangeV3(v3auth.Command{Op: v3auth.OpGrantPermission, Role: "app", Permission: v3auth.Permission{Key: []byte("/services/app/a"), Read: true}})
	at := map[string]string{}
	for _, open := range []string{"", "v2", "v3"} {
		at[open] = apitest.Serve(t, m, httpapi.Config{UnprotectedAPI: open})
	}
	expect := func(open, target, user, want string) {
		t.Helper()
		var headers []string
		if user != "" {
			headers = append(headers, apitest.Basic(user))
		}
		if _, got := apitest.ListBothAPIs(t, at[open], target, headers...); got != want {
			t.Errorf("unprotected %q, %q as %q:\n got %s\nwant %s", open, target, user, got, want)
		}
	}
	const (
		app    = "v2:app/a v3:app/a v3:app/b/deep v2:app/c"
		all    = app + " v3:app-2/\ufffd v2:db/a v3:db/b"
		onlyV2 = "v2:app/a v2:app/c v2:db/a"
	)
	expect("", "?quorum=true", "", all)
	expect("v3", "", "", all)
	expect("", "/app", "", app)

	m.SetAuth(true, false)
	expect("", "", "root:pw", all)
	expect("", "", "app:pw", app)
	expect("", "/db", "app:pw", "401")
	expect("", "", "", "401")
	expect("v3", "", "root:pw", onlyV2+" !v3:/services/")
	expect("v3", "", "", "401")

	m.SetAuth(true, true)
	expect("", "", "root:pw", onlyV2)
	expect("", "", "root:v3", "401")
	guests := v2auth.Permissions{Write: []string{"/services/app/c", "/services/db"}} // the second allows a POST
	apitest.ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpUpdateRole, Name: v2auth.Guest, Grant: guests})
	expect("", "", "root:pw", "v2:app/a !v2:/services")

	m.SetAuth(false, true)
	expect("", "", "root:v3", all)
	expect("", "", "app:v3", "v3:app/a")
	expect("", "/db", "app:v3", "401")
	expect("", "", "", "401")
	expect("v2", "/db", "root:v3", "v3:db/b !v2:/services")
	expect("v2", "", "idle:v3", "401")
	expect("v2", "", "", "401")

	m.SetAuth(false, false)
	for _, key := range []string{"/", "/db", "/db/", "/db/sub/", "/db2", "//a"} {
		apitest.PutService(t, space, key, "", 0)
	}
	apitest.PutService(t, space, "/db/bad", `{"Addr":""}`, 0)
	expect("", "/db", "", "v2:db/a v3:db/b !v3:/services/db !v3:/services/db/bad")
	expect("", "?tag=none", "", "!v3:/services//a !v3:/services/db !v3:/services/db/bad !v3:/services/db2")
	apitest.Expect(t, at[""], "GET /v2/services/app-2?format=prometheus", "", http.StatusOK, `"__meta_witan_api":"v3"`)
	apitest.Expect(t, at[""], "GET /v2/cluster", "", http.StatusOK, "the v3 entry /services/db/bad is left out")

	m.SetUnified(false)
	expect("", "", "", strings.ReplaceAll(onlyV2, "v2", ""))
	if _, body := apitest.Request(t, at[""], "GET", "/v2/services", ""); strings.Contains(body, `"api`) {
		t.Errorf("while the cluster is not unified: %s", body)
	}
}

func TestServicesLongPollMissesNoChangeOfV3(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		m, space := apitest.TwoAPIs{Node: c.Nodes[0], T: t}, apitest.AwaitV3(t, c.Nodes[0])
		members := []string{apitest.ServeMember(t, c, 0, httpapi.Config{}), apitest.ServeMember(t, c, 1, httpapi.Config{})}
		last, _ := apitest.ListBothAPIs(t, members[0], "/web")
		// Each poll goes to the other member.
		expect := func(want string, wakes bool) {
			t.Helper()
			members[0], members[1] = members[1], members[0]
			begun := time.Now()
			var got string
			last, got = apitest.ListBothAPIs(t, members[0], fmt.Sprintf("/web?wait=true&timeout=8s&quorum=true&waitIndex=%d&view=%s", last.Index+1, last.View))
			if waited := time.Since(begun); got != want || wakes != (waited < 8*time.Second) {
				t.Errorf("got %q after %v, want %q", got, waited, want)
			}
		}
		apitest.PutService(t, space, "/web/a", `{"address":"a:1"}`, 0)
		time.Sleep(time.Second)
		expect("v3:web/a", true)

		for _, key := range []string{"/web/a", "/web/_hidden", "/web-2/a", "/db/a"} {
			apitest.PutService(t, space, key, `{"address":"a:1"}`, 0)
		}
		expect("v3:web/a", false)

		if _, err := space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 1, TTL: 3}); err != nil {
			t.Fatal(err)
		}
		apitest.PutService(t, space, "/web/b", "b:1", 1)
		if expect("v3:web/a v3:web/b", true); !t.Failed() {
			apitest.Expect(t, members[0], "GET /v2/services/web", "", http.StatusOK, `"ttl":`)
		}
		expect("v3:web/a", true) // the lease expires

		apitest.PutService(t, space, "/web/c", `{"address":"c:1"}`, 0)
		if _, err := space.Compact(t.Context(), &pb.CompactionRequest{Revision: apitest.PutService(t, space, "/db/a", "", 0)}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		expect("v3:web/a v3:web/c", true)

		// The same value gains a lease, and loses it.
		if _, err := space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 2, TTL: 600}); err != nil {
			t.Fatal(err)
		}
		for _, lease := range []int64{0, 2, 0} {
			apitest.PutService(t, space, "/web/c", "web3", lease)
			expect(map[int64]string{0: "v3:web/a !v3:/services/web/c", 2: "v3:web/a v3:web/c"}[lease], true)
		}
		apitest.PutService(t, space, "/web/c", `{"address":"c:1"}`, 0)

		m.SetUnified(false)
		expect("", true)
		m.SetUnified(true)
		expect("v3:web/a v3:web/c", true)
	})
}

// The list of a long poll is kept for a moment, and must not reach a caller with other rights.
func TestSharedListsKeepToTheirRights(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := apitest.StartTwoAPIs(t)
		apitest.SetKey(t, m, "/services/app/a", "h:1")
		apitest.SetKey(t, m, "/services/db/a", "h:1")
		address := apitest.Serve(t, m, httpapi.Config{})
		m.SetAuth(true, false)
		for _, c := range [][2]string{{"root:pw", ":app/a :db/a"}, {"app:pw", ":app/a"}, {"root:pw", ":app/a :db/a"}} {
			if _, got := apitest.ListBothAPIs(t, address, "?wait=true&timeout=1ms", apitest.Basic(c[0])); strings.ReplaceAll(got, "v2", "") != c[1] {
				t.Errorf("%s got %s, want %s", c[0], got, c[1])
			}
		}
	})
}
