package access_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// serveKeyed serves m as a member with a cluster key, for the parts of TestV2UnderAuthOfV3.
func serveKeyed(t *testing.T, m apitest.TwoAPIs) (address string) {
	m.SetUnified(true)
	m.SetAuth(false, true)
	log := new(simtest.Log)
	address = apitest.Serve(t, m, httpapi.Config{ClusterKey: true, BcryptCost: bcrypt.MinCost, Logger: zerolog.New(log)})
	if strings.Contains(log.String(), "unify") {
		t.Errorf("the start advises unify: %s", log)
	}
	return address
}

func testKeyedUsers(t *testing.T, m apitest.TwoAPIs) {
	address := serveKeyed(t, m)
	m.GrantV3("/a", "/m")
	m.ChangeV3(v3auth.Command{Op: v3auth.OpAddUser, User: "cert"})
	const root = "root:new"
	for _, tt := range []struct {
		user, request, body string
		status              int
		want                string
	}{
		// A set-up script for etcd.
		{"root:v3", "PUT /v2/auth/users/root", `{"user":"root","password":"new","roles":["root"]}`, 200, `"roles":["root"]`},
		{root, "PUT /v2/auth/users/ann", `{"user":"ann","password":"old","roles":["web"]}`, 200, `"roles":["web"]`},
		{root, "PUT /v2/auth/roles/web", `{"role":"web","permissions":{"kv":{"read":["/web/*","/one"],"write":["/web/*"]}}}`, 201, ""},
		{root, "PUT /v2/auth/enable", "", 200, ""},
		{root, "PUT /v2/auth/roles/guest", `{"role":"guest","revoke":{"kv":{"write":["/*"]}}}`, 200, ""},
		{root, "GET /v2/auth/enable", "", 200, "true"},
		{"ann:old", "PUT /v2/keys/web/k", "", 201, ""},
		{"ann:old", "PUT /v2/keys/one", "", 401, "no permission"},
		{"ann:old", "PUT /v2/auth/users/ann", `{"user":"ann","grant":["root"]}`, 401, ""},

		// A rejection changes nothing.
		{root, "PUT /v2/auth/roles/web", `{"role":"web"}`, 409, "already exists"},
		{root, "PUT /v2/auth/users/ann", `{"user":"ann","password":"x","grant":[""]}`, 400, "role name is empty"},
		{root, "PUT /v2/auth/users/cert", `{"user":"cert","password":"x"}`, 409, "without a password"},
		{root, "DELETE /v2/auth/users/root", "", 403, ""},
		{"ann:old", "GET /v2/keys/web/k", "", 200, ""},

		{root, "PUT /v2/auth/users/ann", `{"user":"ann","password":"new"}`, 200, ""},
		{"ann:old", "GET /v2/keys/web/k", "", 401, ""},
		{"ann:old", "GET /v3/keys?key=/web/k", "", 401, ""},
		{root, "PUT /v2/auth/roles/web", `{"role":"web","revoke":{"kv":{"read":["/one"],"write":["/web/*"]}}}`, 200, ""},
		{root, "GET /v2/auth/users/ann", "", 200, `{"read":["/web/*"],"write":[]}`},
		{"ann:new", "PUT /v2/keys/web/k", "", 401, "no permission"},
		{"ann:new", "GET /v2/keys/web/k", "", 200, ""},
		{root, "DELETE /v2/auth/users/ann", "", 200, ""},
		{"ann:new", "GET /v2/keys/web/k", "", 401, ""},

		// A range without a pattern is shown, and can be revoked.
		{root, "GET /v2/auth/roles", "", 200, `the keys from \"/a\" to before \"/m\"`},
		{root, "PUT /v2/auth/roles/app", `{"role":"app","revoke":{"kv":{"read":["the keys from \"/a\" to before \"/m\""]}}}`, 200, ""},
		{"app:v3", "GET /v2/keys/b", "", 401, "no permission"},

		// A change ends whole, although its first step takes the caller's role.
		{"admin3:v3", "PUT /v2/auth/users/admin3", `{"user":"admin3","password":"x","revoke":["root"],"grant":["web"]}`, 200, ""},
		{"admin3:x", "GET /v2/auth/whoami", "", 200, `"roles":["web"]`},
		{root, "DELETE /v2/auth/roles/web", "", 200, ""},
		{"admin3:x", "GET /v2/keys/web/k", "", 401, "no permission"},
	} {
		apitest.Expect(t, address, tt.request, tt.body, tt.status, tt.want, apitest.Basic(tt.user))
	}
	testKeyedGuests(t, m, address, apitest.Basic(root))
}

func testKeyedGuests(t *testing.T, m apitest.TwoAPIs, address, root string) {
	const web = `{"kv":{"read":["/web/*"]}}}`
	m.ChangeV3(v3auth.Command{Op: v3auth.OpGrantPermission, Role: "guest", Permission: v3auth.Permission{Key: []byte("/web/"), RangeEnd: []byte("/web0"), Read: true}})
	apitest.Expect(t, address, "GET /v2/keys/web/k", "", 401, "needs a user") // v3 knows no guests
	apitest.Expect(t, address, "PUT /v2/auth/roles/guest", `{"role":"guest","grant":{"kv":{"read":["/motd"]}}}`, 409, "another role", root)
	for range 2 {
		apitest.Expect(t, address, "PUT /v2/auth/roles/guest", `{"role":"guest","revoke":`+web, 200, "", root)
		apitest.Expect(t, address, "GET /v2/keys/web/k", "", 401, "needs a user")
		apitest.Expect(t, address, "PUT /v2/auth/roles/guest", `{"role":"guest","grant":`+web, 200, "", root)
		apitest.Expect(t, address, "GET /v2/keys/web/k", "", 200, "")
	}
	for _, denied := range []string{"PUT /v2/keys/web/k", "GET /v2/keys/b", "GET /v3/keys?key=/web/k", "GET /v2/auth/users"} {
		apitest.Expect(t, address, denied, "", 401, "")
	}
	apitest.Expect(t, address, "GET /v2/keys/web/k", "", 401, "", apitest.Basic("witan-guest:"))
	apitest.Expect(t, address, "DELETE /v2/auth/roles/guest", "", 200, "", root)
	apitest.Expect(t, address, "GET /v2/keys/web/k", "", 401, "needs a user")
}

// Reading and writing share one permission in v3, and neither grant may undo the other.
func testKeyedConcurrentGrants(t *testing.T, m apitest.TwoAPIs) {
	address, root := serveKeyed(t, m), apitest.Basic("root:v3")
	var grants sync.WaitGroup
	for _, right := range []string{"read", "write"} {
		grants.Go(func() {
			apitest.Expect(t, address, "PUT /v2/auth/roles/app", fmt.Sprintf(`{"role":"app","grant":{"kv":{%q:["/a","/b","/c"]}}}`, right), 200, "", root)
		})
	}
	grants.Wait()
	apitest.Expect(t, address, "GET /v2/auth/roles/app", "", 200, `{"read":["/a","/b","/c","app/*"],"write":["/a","/b","/c","app/*"]}`, root)
}

func testKeyedWarnings(t *testing.T, m apitest.TwoAPIs) {
	m.SetUnified(true)
	m.SetAuth(false, true)
	log, root := new(simtest.Log), apitest.Basic("root:v3")
	address := apitest.Serve(t, m, httpapi.Config{ClusterKey: true, BcryptCost: bcrypt.MinCost, Logger: zerolog.New(log)})
	const guests = "guest opens keys"
	apitest.Expect(t, address, "PUT /v2/auth/enable", "", 200, "the users get v3's keys too", root)
	if text := log.String(); !strings.Contains(text, "nothing was separated") || strings.Contains(text, guests) {
		t.Errorf("after enabling, the log is:\n%s", text)
	}
	apitest.Expect(t, address, "PUT /v2/auth/roles/guest", `{"role":"guest","grant":{"kv":{"read":["/motd"]}}}`, 200, "", root)
	poll.Until(t, "the log warns of guests", func() bool { return strings.Contains(log.String(), guests) })
	apitest.Expect(t, address, "GET /v2/auth/unified", "", 200, `"guest":{"name":"witan-guest","read":["/motd"]`, root)
}

func testKeyedOwnTable(t *testing.T, m apitest.TwoAPIs) {
	address := serveKeyed(t, m)
	apitest.Expect(t, address, "PUT /v2/auth/enable", "", 200, "", apitest.Basic("root:v3"), "X-Witan-Auth-Table: v2")
	apitest.Expect(t, address, "PUT /v2/auth/users/app", `{"user":"app","password":"new"}`, 200, "", apitest.Basic("root:pw"))
	apitest.Expect(t, address, "GET /v2/keys/app", "", 404, "", apitest.Basic("app:new"))
	apitest.Expect(t, address, "GET /v3/keys/app/k", "", 404, "", apitest.Basic("app:v3"))
}

func testKeyedChallenge(t *testing.T, m apitest.TwoAPIs) {
	keyed, plain := serveKeyed(t, m), apitest.Serve(t, m, httpapi.Config{})
	for _, request := range []string{"GET /v2/keys/k", "GET /v2/keys/k?wait=true", "GET /v3/keys/k", "GET /v2/backup", "GET /v2/services"} {
		expect := func(want bool, address string, headers ...string) {
			if got, _ := apitest.Expect(t, address, request, "", 401, "", headers...); strings.HasPrefix(got.Get("WWW-Authenticate"), "Basic realm=") != want {
				t.Errorf("%s with %q: %v, want a challenge: %v", request, headers, got, want)
			}
		}
		expect(true, keyed)
		expect(true, keyed, "User-Agent: Mozilla/5.0 PowerShell/7")
		expect(false, keyed, "User-Agent: Mozilla/5.0", "Accept-Language: en")
		expect(false, keyed, "Sec-Fetch-Dest: document")
		expect(false, keyed, "Origin: https://page.example")
		expect(false, keyed, apitest.Basic("app:wrong"))
		expect(false, plain)
	}
}

func testKeyedPeerURLs(t *testing.T, m apitest.TwoAPIs) {
	address := serveKeyed(t, m)
	for _, request := range []string{"POST /v2/members", "PUT /v2/members/1", "POST /v3/cluster/member/add", "POST /v3/cluster/member/update"} {
		apitest.Expect(t, address, request, `{"peerURLs":["https://a:1","HTTP://b:1"]}`, 400, "write https://b:1", apitest.Basic("root:v3"), apitest.AsJSON)
	}
}
