package access_test

import (
	"io"
	"net/http"
	"testing"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// These are parts of TestV2UnderAuthOfV3.

// A request of v2 needs all that it touches, without the allowances of v2's own patterns.
func testRangesOverPaths(t *testing.T, m apitest.TwoAPIs) {
	address, app := apitest.Serve(t, m, httpapi.Config{}), apitest.Basic("app:v3")
	for key, end := range map[string]string{"/dir/": "/dir0", "/queue": "", "/half/a": "/half/m"} {
		m.GrantV3(key, end)
	}
	m.SetAuth(false, true)
	apitest.Expect(t, address, "GET /v2/auth/unified", "", 200,
		`{"name":"app","read":["/dir/*","[/half/a,/half/m)","/queue"]`, apitest.Basic("root:v3"))
	apitest.Expect(t, address, "GET /v2/keys/dir", "", 401, "witanctl -u root unify", app)
	apitest.Expect(t, address, "PUT /v2/auth/unified", "", 200, "", apitest.Basic("root:v3"))
	for _, tt := range []struct {
		request string
		status  int
	}{
		{"PUT /v2/keys/dir/a", 201}, {"PUT /v2/keys/dir/_hidden", 201}, {"POST /v2/keys/dir", 201}, {"GET /v2/keys/dir?recursive=true", 200},
		{"DELETE /v2/keys/dir?recursive=true", 401}, {"DELETE /v2/keys/dir/?recursive=true", 401}, {"PUT /v2/keys/dir/?dir=true&ttl=1&prevExist=true", 401},
		{"PUT /v2/keys/dir/%2e%2e/other", 400}, {"PUT /v2/keys/dir0", 401},
		{"POST /v2/keys/queue", 401}, {"PUT /v2/keys/queue", 201}, {"PUT /v2/keys/queue/a", 401},
		{"PUT /v2/keys/half/b/c", 201}, {"PUT /v2/keys/half/m", 401}, {"GET /v2/keys/half", 401}, {"DELETE /v2/keys/half/b?recursive=true", 200},
	} {
		apitest.Expect(t, address, tt.request, "", tt.status, "", app)
	}
	apitest.Expect(t, address, "GET /v2/history/dir/a", "", 200, `"user":"app"`, app)
	apitest.Expect(t, address, "GET /v2/auth/whoami", "", 200, `{"enabled":false,"guardedBy":"v3","user":"app","method":"password","roles":["app"]`, app)
}

func testPatternsOverKeys(t *testing.T, m apitest.TwoAPIs) {
	address, app := apitest.Serve(t, m, httpapi.Config{}), apitest.Basic("app:pw")
	apitest.ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpCreateRole, Name: v2auth.Guest, Grant: v2auth.Permissions{Read: []string{"pub/*"}}})
	m.PutLeasedKey(t.Context())
	m.SetUnified(true)
	m.SetAuth(true, false)
	apitest.Expect(t, address, "GET /v3/keys/pub/?prefix=true", "", 200, "")
	apitest.Expect(t, address, "GET /v3/keys/pub?prefix=true", "", 401, "user name is empty") // on which etcd's client logs in
	apitest.Expect(t, address, "GET /v3/keys/pub/?prefix=true", "", 403, "permission denied", app)
	apitest.Expect(t, address, "GET /v3/keys/pub/?prefix=true", "", 401, "authentication failed", apitest.Basic("app:wrong"))
	apitest.Expect(t, address, "POST /v3/lease/grant", `{"TTL":60}`, 400, "user name is empty")
	apitest.Expect(t, address, "POST /v3/kv/range", `{"key":"YXBwLw==","range_end":"AA=="}`, 403, "permission denied", app) // from app/ on
	apitest.Expect(t, address, "GET /v3/auth/whoami", "", 200, `"guardedBy":"v2","user":"app","method":"password","roles":["app"],"root":false`, app)
	apitest.Expect(t, address, "POST /v3/auth/user/get", `{"name":"app"}`, 403, "role root", app) // v3's app is somebody else
}

// expectGuest checks the statuses of an anonymous read and write of the existing key /k.
func expectGuest(t *testing.T, address, api string, read, write int) {
	t.Helper()
	path := map[string]string{"v2": "/v2/keys/k", "v3": "/v3/keys/%2Fk"}[api]
	apitest.Expect(t, address, "GET "+path, "", read, "")
	apitest.Expect(t, address, "PUT "+path, "", write, "")
}

func serveKeyInBothAPIs(t *testing.T, m apitest.TwoAPIs) (address string) {
	address = apitest.Serve(t, m, httpapi.Config{AuthGuest: "all"})
	m.SetUnified(true)
	apitest.Expect(t, address, "PUT /v2/keys/k", "", 201, "")
	apitest.Expect(t, address, "PUT /v3/keys/%2Fk", "", 201, "")
	return address
}

func testAutomaticGuest(t *testing.T, m apitest.TwoAPIs) {
	address, root := serveKeyInBothAPIs(t, m), apitest.Basic("root:pw")
	change := func(body string, status int, want string) {
		t.Helper()
		apitest.Expect(t, address, "PUT /v2/auth/roles/guest", `{"role":"guest",`+body+`}`, status, want, root)
	}
	const asInEtcd = `{"read":["/*"],"write":["/*"]}`
	apitest.Expect(t, address, "PUT /v2/auth/enable", "", 200, "")
	expectGuest(t, address, "v2", 200, 200)
	expectGuest(t, address, "v3", 401, 401)
	apitest.Expect(t, address, "POST /v3/lease/grant", `{"TTL":60}`, 400, "user name is empty")
	apitest.Expect(t, address, "GET /v2/auth/whoami", "", 200, asInEtcd)
	apitest.Expect(t, address, "GET /v2/auth/roles/guest", "", 200, asInEtcd, root)
	apitest.Expect(t, address, "GET /v2/auth/unified", "", 200, `],"serviceKeys"`, root) // no guest after the roles

	// Nothing but a grant opens a v3 key.
	change(`"revoke":{"kv":{"read":[""]}}`, 400, "Role not updated")
	change(`"grant":{"kv":{"read":["/*"]}}`, 409, "duplicate")
	change(`"revoke":{"kv":{"write":["/*"]}}`, 200, `{"read":["/*"],"write":[]}`)
	apitest.Expect(t, address, "DELETE /v2/auth/enable", "", 200, "", root)
	apitest.Expect(t, address, "PUT /v2/auth/enable", "", 200, "")
	expectGuest(t, address, "v2", 200, 401)
	expectGuest(t, address, "v3", 401, 401)
	change(`"grant":{"kv":{"write":["/k"]}}`, 200, "")
	expectGuest(t, address, "v3", 401, 200)

	// An older member revokes the pattern, and leaves its mark.
	apitest.ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpUpdateRole, Name: v2auth.Guest, Revoke: v2auth.Everything()})
	change(`"grant":{"kv":{"read":["/*"]}}`, 200, `{"read":["/*"],"write":["/k"]}`)
	expectGuest(t, address, "v3", 200, 200)
}

func testGuestOfEarlierRelease(t *testing.T, m apitest.TwoAPIs) {
	address := serveKeyInBothAPIs(t, m)
	apitest.ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpEnable, Grant: v2auth.Everything()})
	expectGuest(t, address, "v2", 200, 200)
	expectGuest(t, address, "v3", 200, 200)
}

func testUnifiedWatchesEnd(t *testing.T, m apitest.TwoAPIs) {
	address := apitest.Serve(t, m, httpapi.Config{})
	m.GrantV3("/app/", "/app0")
	const v2Watch, v3Watch = "/v2/events?prefix=/app", "/v3/keys/app/w?wait=true"
	for _, tt := range []struct {
		v2           bool
		target, user string
		change       func()
	}{
		{false, v2Watch, "app:v3", func() { m.SetUnified(false) }},
		{false, v2Watch, "app:v3", func() { m.ChangeV3(v3auth.Command{Op: v3auth.OpRevokeRole, User: "app", Role: "app"}) }},
		{false, v2Watch, "admin3:v3", func() { m.ChangeV3(v3auth.Command{Op: v3auth.OpChangePassword, User: "admin3"}) }},
		{false, v2Watch, "root:v3", func() { m.SetAuth(true, true) }},
		{true, v3Watch, "app:pw", func() { m.SetUnified(false) }},
		{true, v3Watch, "app:pw", func() { apitest.ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpDeleteRole, Name: "app"}) }},
		{true, v3Watch, "admin2:v3", func() { apitest.ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpPutUser, Name: "admin2", Hash: "other"}) }},
		{true, v3Watch, "root:pw", func() { m.SetAuth(true, true) }},
	} {
		m.SetUnified(true)
		m.SetAuth(tt.v2, !tt.v2)
		resp, err := apitest.OpenConn(t, address).Do("GET", tt.target, "", []string{apitest.Basic(tt.user), "Accept: text/event-stream"})
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("%s as %s: %v, %v", tt.target, tt.user, resp, err)
		}
		tt.change()
		if _, err := io.Copy(io.Discard, resp.Body); err != nil {
			t.Errorf("%s as %s has not ended: %v", tt.target, tt.user, err)
		}
	}
}
