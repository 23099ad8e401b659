package v2api

import (
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/store"
)

// Any path below /v2/keys is routed there and names the key that store.ParseKey returns, also if
// the prefix is not clean.
func TestKeyPaths(t *testing.T) {
	part := rapid.SampledFrom([]string{"a", "b", "_h", "..", ".", "", "...", "v2", "keys", "members", "é", "e\u0301", "\xff", "\x00", " ", ";x", "%2f", "\\"})
	rapid.Check(t, func(t *rapid.T) {
		rest := "/" + strings.Join(rapid.SliceOfN(part, 0, 8).Draw(t, "parts"), "/")
		want := store.ParseKey(rest)
		if clean := path.Clean(rest); want.String() != clean {
			t.Fatalf("%q is key %q, not %q", rest, want, clean)
		}
		for _, prefix := range []string{"/v2/keys", "//v2//keys", "/./v2/keys", "/v2/x/../keys", "/../v2/keys", "/version/../v2/./keys"} {
			if got := route.Path(prefix + rest); got != route.Keys {
				t.Fatalf("%q is routed to %q", prefix+rest, got)
			}
			if got := parseKey(prefix + rest); got != want {
				t.Fatalf("%q is key %q, want %q", prefix+rest, got, want)
			}
		}
	})
}

// Package longpoll can neither flush nor stream for a handler, so it must take only what is parked.
func TestIsPlainWatch(t *testing.T) {
	for target, want := range map[string]bool{
		"/v2/keys/a?wait=true": true,
		"/v2/keys?wait=true&recursive=true&stream=true&waitIndex=7": true,
		"/v2/keys/a?wait=true&quorum=true":                          false,
		"/v2/keys/a?wait=true&timeout=1s":                           false,
		"/v2/keys/a?wait=false&wait=true":                           false,
		"/v2/keys/a?wait=true&waitIndex=x":                          false,
		"/v2/events?wait=true":                                      false,
		"/v2/backup?wait=true":                                      false,
	} {
		r := httptest.NewRequest(http.MethodGet, target, nil)
		if got := IsPlainWatch(r); got != want {
			t.Errorf("%s: got %t", target, got)
		}
		if r.Header.Set("Accept", "text/event-stream"); IsPlainWatch(r) {
			t.Errorf("%s is plain with server-sent events", target)
		}
	}
}
