package v2api

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/store"
)

// FuzzKeyRequest checks that parameters are rejected as the client's mistake or
// give a command within the limits.
func FuzzKeyRequest(f *testing.F) {
	f.Add(uint8(0), "wait=true&waitIndex=7&recursive=true&timeout=1s", "", "")
	f.Add(uint8(0), "limit=10&after=/a/b&depth=2&atIndex=9", "", "")
	f.Add(uint8(1), "prevExist=true&encoding=base64", "value=dg==&ttl=7000000000", `"7"`)
	f.Add(uint8(2), "ttl=-1", "dir=true&refresh=true", "")
	f.Add(uint8(3), "prevIndex=18446744073709551616&prevValue=%zz", "", "*")
	const maxValue = 64
	s, failures := &Server{config: Config{MaxValueBytes: maxValue}}, reply.NewReporter(zerolog.Nop(), func(err error) error { return err })
	f.Fuzz(func(t *testing.T, method uint8, query, body, ifMatch string) {
		r := formRequest([]string{"GET", "PUT", "POST", "DELETE"}[method%4], query, "application/x-www-form-urlencoded", body)
		if ifMatch != "" {
			r.Header.Set("If-Match", ifMatch)
		}
		new(httpserver.Receiver).Receive(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			p, err := s.parseParams(r)
			if err != nil {
				if status := failures.V2(r, err).Status; status >= http.StatusInternalServerError {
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
// key leads out of the key space. A v3 key is any bytes, so a path that names such a key only
// after cleaning must not reach the keys.
func FuzzCleanPath(f *testing.F) {
	for _, seed := range []string{"", "/v2/keys/a", "../auth/users", "//v2/./keys/a/", "/v2/x/../keys/..", "a/\x00/\xc0\xae/...", "v3/keys/", "/v3beta/keys/a", "//v2/locks/a/"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if clean := route.Path(text); strings.HasPrefix(clean, route.V3Keys+"/") {
			if route.Of(&http.Request{Method: http.MethodGet, URL: &url.URL{Path: text}}).Pattern == route.V3Keys {
				t.Fatalf("%q reaches the keys of v3 as %q", text, clean)
			}
		} else if route.Path(clean) != clean {
			t.Fatalf("%q is routed as %q, and that as %q", text, clean, route.Path(clean))
		}
		target := route.Keys + "/" + text
		if key := parseKey(target); route.Path(target) != route.Keys || key.String() != path.Clean("/"+text) {
			t.Fatalf("%q is the key %q of the route %q", target, key, route.Path(target))
		}
	})
}
