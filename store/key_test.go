package store

import (
	"path"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/store/internal/wire"
)

func TestParseKey(t *testing.T) {
	for raw, want := range map[string]string{
		"":             "/",
		"/":            "/",
		"//":           "/",
		"a":            "/a",
		"/a/b":         "/a/b",
		"/a/b/":        "/a/b",
		"//a///b":      "/a/b",
		"/./a/.":       "/a",
		"/a/../b":      "/b",
		"/../../a":     "/a",
		"/a/..":        "/",
		"/..a/b.":      "/..a/b.",
		"/.../x":       "/.../x",
		"/a\x00b/\xff": "/a\x00b/\xff",
	} {
		if got := ParseKey(raw).String(); got != want {
			t.Errorf("ParseKey(%q) is %q, want %q", raw, got, want)
		}
	}
}

// TestParseKeyIsClean checks that ParseKey agrees with path.Clean, also on its fast path, and is
// idempotent.
func TestParseKeyIsClean(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		raw := rapid.StringMatching(`[/.a_]{0,12}`).Draw(t, "raw")
		k := ParseKey(raw)
		if want := path.Clean("/" + raw); k.String() != want {
			t.Errorf("ParseKey(%q) is %q, want %q", raw, k, want)
		}
		if again := ParseKey(k.String()); again != k {
			t.Errorf("ParseKey(%q) is %q", k, again)
		}
	})
}

func TestKeyParts(t *testing.T) {
	for _, tc := range []struct {
		key, parent, name, first string
		hidden                   bool
	}{
		{"/", "/", "", "", false},
		{"/a", "/", "a", "a", false},
		{"/_a", "/", "_a", "_a", true},
		{"/_a/b", "/_a", "b", "_a", false},
		{"/a/b/_c", "/a/b", "_c", "a", true},
	} {
		k := ParseKey(tc.key)
		if k.Parent().String() != tc.parent || k.Name() != tc.name || k.First() != tc.first || k.Hidden() != tc.hidden {
			t.Errorf("%s: parent %s, name %q, first %q, hidden %v", k, k.Parent(), k.Name(), k.First(), k.Hidden())
		}
	}
	for _, tc := range []struct {
		dir, key string
		want     bool
	}{
		{"/", "/", true}, {"/", "/a", true}, {"/a", "/a", true}, {"/a", "/a/b", true},
		{"/a", "/ab", false}, {"/a/b", "/a", false}, {"/a", "/b/a", false},
	} {
		if got := ParseKey(tc.dir).Contains(ParseKey(tc.key)); got != tc.want {
			t.Errorf("%s contains %s: %v", tc.dir, tc.key, got)
		}
	}
}

func TestKeyCheck(t *testing.T) {
	for _, tc := range []struct {
		key, cause string
	}{
		{"/", ""},
		{strings.Repeat("/d", 128), ""},
		{strings.Repeat("/d", 129), "the key has 129 parts, the limit is 128; use fewer directories"},
		{"/" + strings.Repeat("k", 32_767), ""},
		{"/" + strings.Repeat("k", 32_768), "the key is longer than 32768 bytes"},
	} {
		e := ParseKey(tc.key).Check()
		if tc.cause == "" && e != nil || tc.cause != "" && (e == nil || e.Cause != tc.cause || e.Code != CodeInvalidField) {
			t.Errorf("%.20s…: %v, want %q", tc.key, e, tc.cause)
		}
	}
}

// TestNearest checks that nearest finds the deepest existing ancestor with few lookups.
func TestNearest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "bb", "a long name of a directory"}), 1, 300).Draw(t, "names")
		there := rapid.IntRange(0, len(names)-1).Draw(t, "there")
		k := ParseKey("/" + strings.Join(names, "/"))
		end := ParseKey("/" + strings.Join(names[:there], "/"))
		looks := 0
		ancestor, missing := k.nearest(func(k Key) bool {
			looks++
			return k.Contains(end)
		})
		if ancestor != end || missing != ParseKey("/"+strings.Join(names[:there+1], "/")) {
			t.Fatalf("%s exists of %s: found %s, missing %s", end, k, ancestor, missing)
		}
		if looks > 20 {
			t.Fatalf("%d looks for %d parts", looks, len(names))
		}
	})
}

func TestCanonicalPath(t *testing.T) {
	for path, want := range map[string]bool{
		"": true, "/a": true, "/a/b": true, "/...": true, "/a b/ü": true,
		"a": false, "/": false, "/a/": false, "//a": false, "/a//b": false, "/.": false, "/a/..": false,
	} {
		if wire.CanonicalPath(path) != want {
			t.Errorf("canonical(%q) = %v", path, !want)
		}
		if want != (path == "" || ParseKey(path).path == path) {
			t.Errorf("ParseKey thinks otherwise of %q", path)
		}
	}
}
