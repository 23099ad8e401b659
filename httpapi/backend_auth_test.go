package httpapi_test

import (
	"bufio"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/store"
)

// grantCases are lines of "user status method target [body]"; "-" is a guest.
// No response may show the word SECRET, which is in all that the user may not read.
const grantCases = `
app 200 GET /v2/keys/app/a
app 200 GET /v2/keys/app/?recursive=true&hidden=true
app 200 GET /v2/keys/app?limit=1
app 200 GET /v2/keys/app?count=true
app 200 GET /v2/search?prefix=/app&q=E
app 200 GET /v2/events?prefix=/app&since=4
app 200 GET /v2/history/app/a
app 200 GET /v2/changes/app
app 401 GET /v2/changes/
app 401 GET /v2/changes/app/../apple
app 401 POST /v2/forget/app/a
app 200 GET /v2/settings/app
app 401 GET /v2/settings/app/../dir
app 401 GET /v2/settings/missing
app 201 POST /v2/keys/app
app 401 GET /v2/keys/apple
app 401 GET /v2/keys/apple?raw=true
app 401 HEAD /v2/keys/apple
app 401 GET /v2/keys/missing
app 401 GET /v2/keys/apple?minIndex=999999
app 401 GET /v2/keys
app 401 GET /v2/keys/?wait=true&recursive=true&waitIndex=4
app 401 GET /v2/keys/?count=true
app 401 GET /v2/search?q=E
app 401 GET /v2/search?q=E&prefix=/app/..
app 400 GET /v2/search?q=E&prefix=/app&after=/apple
app 401 GET /v2/events?since=4
app 401 GET /v2/history/app/../apple
app 401 DELETE /v2/keys/app?recursive=true
app 401 DELETE /v2/keys/?recursive=true
app 400 DELETE /v2/keys/app/../?recursive=true
app 401 GET /v2/keys/apple/
app 401 POST /v2/batch {"ops":[{"op":"set","key":"/app/never","value":"1"},{"op":"delete","key":"/apple"}]}
app 404 GET /v2/keys/app/never
app 401 POST /v2/batch {"ops":[{"op":"check","key":"/apple","prevValue":"x"}]}

below 401 GET /v2/keys/apple
below 401 GET /v2/keys/apple?recursive=true
below 401 GET /v2/history/apple
below 401 GET /v2/settings/apple
below 401 GET /v2/search?prefix=/apple&q=E
below 200 GET /v2/events?prefix=/apple&since=4
below 200 GET /v2/keys/apple?wait=true&waitIndex=4
below 401 PUT /v2/keys/apple value=x

tenant 201 PUT /v2/keys/home/ value=mine
tenant 200 GET /v2/keys/home/
tenant 401 GET /v2/keys/home
tenant 200 DELETE /v2/keys/home/
tenant 201 PUT /v2/keys/home/ dir=true&ttl=9999
tenant 201 PUT /v2/keys/home/a value=1
tenant 200 DELETE /v2/keys/home/?recursive=true

exact 401 GET /v2/keys/
exact 401 GET /v2/keys/dir
exact 401 GET /v2/keys/dir?count=true
exact 401 GET /v2/keys/dir?limit=1&keysOnly=true
exact 401 GET /v2/keys/dir?wait=true&recursive=true
exact 200 GET /v2/history/dir
exact 401 GET /v2/changes/dir
exact 401 GET /v2/settings/dir
exact 401 DELETE /v2/keys/dir?recursive=true
exact 401 POST /v2/batch {"ops":[{"op":"delete","key":"/dir","recursive":true}]}
exact 401 PUT /v2/keys/dir ttl=1&prevExist=true
exact 401 PUT /v2/keys/dir ttl=1&prevExist=true&refresh=true
exact 404 PUT /v2/keys/lock ttl=1&prevExist=true&refresh=true
exact 401 PUT /v2/keys/lock dir=true&ttl=1
exact 401 POST /v2/batch {"ops":[{"op":"set","key":"/lock","dir":true},{"op":"update","key":"/lock","ttl":9999}]}
exact 401 POST /v2/batch {"ops":[{"op":"createInOrder","key":"/lock"},{"op":"update","key":"/lock","ttl":9999}]}
exact 201 PUT /v2/keys/lock value=me&ttl=9999
exact 200 PUT /v2/keys/lock refresh=true&ttl=9999&prevExist=true
exact 200 POST /v2/batch {"ops":[{"op":"set","key":"/lock"},{"op":"update","key":"/lock","ttl":9999}]}
exact 201 POST /v2/keys/dir

- 401 GET /v2/keys/dir?recursive=true
- 401 GET /v2/events?prefix=/dir&since=4
- 400 GET /v2/keys/pub/a
- 401 PUT /v2/keys/pub/a
- 200 GET /v2/keys/pub/
- 401 GET /v2/keys/pub
- 401 DELETE /v2/keys/pub/

blind 401 GET /v2/keys/drop/1
blind 401 PUT /v2/keys/drop/1 value=x&prevValue=guess
blind 412 PUT /v2/keys/drop/1 value=x&prevIndex=1
blind 200 PUT /v2/keys/drop/1 refresh=true&ttl=9999
blind 200 PUT /v2/keys/drop/1 value=x
blind 200 DELETE /v2/keys/drop/2
blind 401 POST /v2/batch {"ops":[{"op":"check","key":"/drop/3","prevValue":""}]}
blind 200 POST /v2/batch {"ops":[{"op":"set","key":"/drop/3","value":"x"}]}
`

func TestPermissionsOnKeys(t *testing.T) {
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		for _, key := range []string{"/apple", "/SECRET", "/dir/SECRET", "/dir/_SECRET", "/drop/1", "/drop/2", "/drop/3"} {
			apitest.SetKey(t, b, key, "SECRET")
		}
		apitest.SetKey(t, b, "/app/a", "open")
		apitest.SetKey(t, b, "/pub", "open")
		early := apitest.OpenStream(t, address, "/v2/keys/?wait=true&recursive=true&stream=true")
		apitest.AddUser(t, b, "app", "/app/*", "/app/*")
		apitest.AddUser(t, b, "below", "/apple/*", "/apple/*")
		apitest.AddUser(t, b, "tenant", "/home/*", "/home/*")
		apitest.AddUser(t, b, "exact", "/ /dir /lock", "/dir /lock")
		apitest.AddUser(t, b, "blind", "", "/drop/*")
		apitest.EnableAuth(t, b)
		apitest.ExpectEnd(t, early)

		checkGrantCases(t, address)
		if _, body := apitest.Request(t, address, "GET", "/v2/history/drop/3", "", apitest.Basic("root:pw")); !strings.Contains(body, `"user":"blind"`) {
			t.Errorf("the history does not name the user: %s", body)
		}
		_, body := apitest.Request(t, address, "PUT", "/v2/keys/lock", "refresh=true&ttl=9999&prevExist=true", apitest.Basic("exact:pw"))
		if !strings.Contains(body, `"action":"update"`) {
			t.Errorf("a refresh is no update: %s", body)
		}
		checkRevocations(t, b, address)
	})
}

func checkGrantCases(t *testing.T, address string) {
	t.Helper()
	for line := range strings.Lines(grantCases) {
		f := append(strings.Fields(line), "")
		if len(f) == 1 {
			continue
		}
		var headers []string
		if f[0] != "-" {
			headers = append(headers, apitest.Basic(f[0]+":pw"))
		}
		resp, body := apitest.Request(t, address, f[2], f[3], f[4], headers...)
		if fmt.Sprint(resp.StatusCode) != f[1] || strings.Contains(fmt.Sprint(resp.Header, body), "SECRET") {
			t.Errorf("%sgot %s %s", line, resp.Status, body)
		}
	}
}

// checkRevocations takes a permission away in every possible way. Watches of all
// kinds end without an event having to come, and those of others go on.
func checkRevocations(t *testing.T, b httpapi.Backend, address string) {
	t.Helper()
	unaffected := apitest.OpenStream(t, address, "/v2/keys/app?wait=true&recursive=true&stream=true", apitest.Basic("app:pw"))
	for _, revocation := range []v2auth.Command{
		{Op: v2auth.OpDeleteUser, Name: "u1"},
		{Op: v2auth.OpPutUser, Name: "u2", Hash: "another"},
		{Op: v2auth.OpUpdateUser, Name: "u3", RevokeRoles: []string{"u3"}},
		{Op: v2auth.OpDeleteRole, Name: "u4"},
		{Op: v2auth.OpUpdateRole, Name: "u5", Revoke: v2auth.Everything()},
	} {
		apitest.AddUser(t, b, revocation.Name, "/*", "")
		user := apitest.Basic(revocation.Name + ":pw")
		watches := []*bufio.Reader{
			apitest.OpenStream(t, address, "/v2/keys/app/a?wait=true", user),
			apitest.OpenStream(t, address, "/v2/keys/?wait=true&recursive=true&stream=true", user),
			apitest.OpenStream(t, address, "/v2/keys/app/a?wait=true", user, "Accept: text/event-stream"),
		}
		apitest.ChangeAuth(t, b, revocation)
		for _, w := range watches {
			apitest.ExpectEnd(t, w)
		}
		if resp, _ := apitest.Request(t, address, "GET", "/v2/keys/app/a", "", user); resp.StatusCode != http.StatusUnauthorized {
			t.Errorf("after %s: %s", revocation.Op, resp.Status)
		}
	}
	apitest.SetKey(t, b, "/app/a", "still watched")
	readThrough(t, unaffected, "still watched")
}

// trickyPath draws the rest of a path, as it is sent.
func trickyPath() *rapid.Generator[string] {
	pieces := rapid.SampledFrom(strings.Fields(`/ // /. /.. /%2e%2e /%2E /..%2f %2f /app /app /app/a /%61pp /APP /secret /a le ;x
		%00 /%c0%ae%c0%ae %ff %3f %23 * /* %5c.. /%252e%252e /v2/auth/users /v2/keys /_x`))
	return rapid.Map(rapid.SliceOfN(pieces, 0, 7), func(p []string) string { return strings.Join(p, "") })
}

// However a key is spelled, authorization, the choice of the group and the store
// agree on it: a write is allowed exactly if its cleaned key, with its trailing slash, is; and it lands there.
// A write with a dot segment is refused.
func TestPathTricks(t *testing.T) {
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, _ string) {
		apitest.SetKey(t, b, "/secret", "SECRET")
		apitest.SetKey(t, b, "/app/seed", "open")
		apitest.AddUser(t, b, "app", "/app/*", "/app/*")
		apitest.EnableAuth(t, b)
		h, user, writes := newServer(t, b, httpapi.Config{}).Handler(), apitest.Basic("app:pw"), 0
		rapid.Check(struct{ testing.TB }{t}, func(rt *rapid.T) { // it would ask t for a deadline, which simulated time has not
			rest := rapid.SampledFrom([]string{"/", "/app/"}).Draw(rt, "start") + trickyPath().Draw(rt, "rest")
			prefix := rapid.SampledFrom([]string{"/v2/keys", "//v2/./keys", "/version/../v2/keys", "/v2%2fkeys", "http://evil/v2/keys"}).Draw(rt, "prefix")
			decoded, _ := url.PathUnescape(rest)
			key := path.Clean(decoded)
			inside := strings.HasPrefix(key, "/app/") || key == "/app" && strings.HasSuffix(decoded, "/")

			writes++
			value := fmt.Sprint(writes)
			w := direct(h, "PUT", prefix+rest, "value="+value, user)
			a, err := b.Get(t.Context(), cluster.Read{Key: store.ParseKey(key)})
			if a.Tree != nil {
				a.Tree.Close()
			}
			stored := err == nil && a.Event.Node.Value == value
			rightStatus := inside != (w.Code == 401)
			if v2key.CheckWrite(prefix+decoded) != nil {
				rightStatus = w.Code == 400
			}
			if !rightStatus || stored != (w.Code < 300) {
				rt.Fatalf("PUT of %q: %d %s, stored: %v", key, w.Code, w.Body, stored)
			}
			for _, route := range []string{prefix, "/v2/events?since=4&prefix=", "/v2/search?q=E&prefix="} {
				w := direct(h, "GET", route+rest, "", user)
				if (inside || key == "/app") == (w.Code == 401) || strings.Contains(w.Body.String(), "SECRET") {
					rt.Fatalf("GET %s of %q: %d %s", route, key, w.Code, w.Body)
				}
			}
			for _, route := range []string{"/v2/history", "/v2/members", "/docs", "/v2/auth/enable"} { // ".." leaves these
				if body := direct(h, "GET", route+rest, "", user).Body.String(); strings.Contains(body, "SECRET") || strings.Contains(body, `{"users"`) {
					rt.Fatalf("GET %s: %s", route+rest, body)
				}
			}
		})
	})
}
