package route

import (
	"path"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestRoutePath(t *testing.T) {
	for decoded, want := range map[string]string{
		"/v2/keys":              "/v2/keys",
		"/v2/keys/":             "/v2/keys",
		"/v2/keys/a/b":          "/v2/keys",
		"/v2/keys/../members":   "/v2/keys",
		"//v2/./keys":           "/v2/keys",
		"/v2/members/../keys/a": "/v2/keys",
		"/v2/keys/..":           "/v2/keys",
		"/v2/keysfoo":           "/v2/keysfoo",
		"/v2/x/../../v2/keys":   "/v2/keys",
		"/v2/Keys":              "/v2/Keys",
		"/v2":                   "/v2",
		"/v2/":                  "/v2/",
		"/v2/members/":          "/v2/members/",
		"/v2//members":          "/v2/members",
		"/../version":           "/version",
		"/version/.":            "/version",
		"/a/v2/keys":            "/a/v2/keys",
		"":                      "/",
		"/":                     "/",
		"//":                    "/",
		"*":                     "/*",
	} {
		if got := Path(decoded); got != want {
			t.Errorf("%q: got %q, want %q", decoded, got, want)
		}
	}
}

// Any other path is routed by its cleaned form, and Path is idempotent.
func TestOtherPaths(t *testing.T) {
	part := rapid.SampledFrom([]string{"v2", "keys", "members", "..", ".", "", "x"})
	rapid.Check(t, func(t *rapid.T) {
		decoded := "/" + strings.Join(rapid.SliceOfN(part, 0, 8).Draw(t, "parts"), "/")
		got := Path(decoded)
		if again := Path(got); again != got {
			t.Fatalf("%q is routed to %q, which is routed to %q", decoded, got, again)
		}
		if got != Keys && strings.TrimSuffix(got, "/") != strings.TrimSuffix(path.Clean(decoded), "/") {
			t.Fatalf("%q is routed to %q", decoded, got)
		}
	})
}
