package httpapi

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/go-playground/validator/v10"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/store"
)

// FuzzKeyRequest checks that parameters are refused as the client's mistake or
// give a command within the limits.
func FuzzKeyRequest(f *testing.F) {
	f.Add(uint8(0), "wait=true&waitIndex=7&recursive=true&timeout=1s", "", "")
	f.Add(uint8(0), "limit=10&after=/a/b&depth=2&atIndex=9", "", "")
	f.Add(uint8(1), "prevExist=true&encoding=base64", "value=dg==&ttl=7000000000", `"7"`)
	f.Add(uint8(2), "ttl=-1", "dir=true&refresh=true", "")
	f.Add(uint8(3), "prevIndex=18446744073709551616&prevValue=%zz", "", "*")
	const maxValue = 64
	s := newServer(Config{MaxValueBytes: maxValue})
	f.Fuzz(func(t *testing.T, method uint8, query, body, ifMatch string) {
		r := formRequest([]string{"GET", "PUT", "POST", "DELETE"}[method%4], query, "application/x-www-form-urlencoded", body)
		if ifMatch != "" {
			r.Header.Set("If-Match", ifMatch)
		}
		s.bodies.Receive(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			p, err := s.parseParams(r)
			if err != nil {
				if status, _ := s.errorResponse(r, err); status >= http.StatusInternalServerError {
					t.Fatalf("%d for %v", status, err)
				}
				return
			}
			c := p.command(r.Method, store.ParseKey("/a"), time.Unix(1e9, 0))
			if len(c.Value) > maxValue || len(c.PrevValue) > maxValue || c.TTL < 0 || c.TTL > store.MaxTTL || c.Expiration < 0 {
				t.Fatalf("%+v", c)
			}
		})).ServeHTTP(httptest.NewRecorder(), r)
	})
}

// FuzzCleanPath checks that cleaning a path twice changes nothing, and that no
// key leads out of the key space.
func FuzzCleanPath(f *testing.F) {
	for _, seed := range []string{"", "/v2/keys/a", "../auth/users", "//v2/./keys/a/", "/v2/x/../keys/..", "a/\x00/\xc0\xae/..."} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if route := routePath(text); routePath(route) != route {
			t.Fatalf("%q is routed as %q, and that as %q", text, route, routePath(route))
		}
		target := keysPrefix + "/" + text
		if key := parseKey(target); routePath(target) != keysPrefix || key.String() != path.Clean("/"+text) {
			t.Fatalf("%q is the key %q of the route %q", target, key, routePath(target))
		}
	})
}

// FuzzAuthHeader checks that only the right user and password authenticate.
func FuzzAuthHeader(f *testing.F) {
	for _, seed := range []string{"root:pw", "root:", ":pw", "root:pw\x00", "root:pw\x00pw", "root:pw:x", "ROOT:pw"} {
		f.Add("Basic " + base64.StdEncoding.EncodeToString([]byte(seed)))
	}
	f.Add("bASIC cm9vdDpwdw==")
	f.Add("Bearer cm9vdDpwdw==")
	f.Add("")
	hash, err := bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost)
	if err != nil {
		f.Fatal(err)
	}
	table := &auth.Table{Enabled: true, Users: map[string]auth.User{"root": {Hash: string(hash)}}}
	f.Fuzz(func(t *testing.T, header string) {
		s := Server{passwords: password.NewChecker(bcrypt.MinCost)} // a new one does not throttle
		who, err := s.authenticate(&http.Request{Header: http.Header{"Authorization": {header}}}, table)
		scheme, encoded, _ := strings.Cut(header, " ")
		decoded, bad := base64.StdEncoding.DecodeString(encoded)
		right := len(scheme) == len("basic") && strings.EqualFold(scheme, "basic") && bad == nil && string(decoded) == "root:pw"
		if (who.User != "") != right || (err == nil) != (right || header == "") {
			t.Fatalf("%q gives %q, %v", header, who.User, err)
		}
	})
}

// FuzzMembersJSON checks that only URLs that every member accepts are proposed.
func FuzzMembersJSON(f *testing.F) {
	for _, seed := range []string{`{"peerURLs":["http://b:2380"," https://[::1]:1"]}`, `{"peerURLs":[null]}`, `{"peerURLs":"x"}`, `null`, `{`} {
		f.Add([]byte(seed))
	}
	s := Server{validator: validator.New()}
	f.Fuzz(func(t *testing.T, body []byte) {
		urls, err := s.parsePeerURLs(body)
		if err == nil && (len(urls) == 0 || !slices.IsSorted(urls)) {
			t.Fatalf("%q", urls)
		}
		for _, u := range urls {
			if _, err := cluster.ParsePeerURLs([]string{u}); err != nil {
				t.Fatal(err)
			}
		}
	})
}
