package httpapi_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/httpapi"
)

func TestGlobMatchesAsRegexp(t *testing.T) {
	t.Parallel()
	words := func(letters string) *rapid.Generator[string] {
		return rapid.StringOfN(rapid.RuneFrom([]rune(letters)), 0, 6, -1)
	}
	rapid.Check(t, func(t *rapid.T) {
		pattern := words("*?a€/").Draw(t, "pattern")
		model := regexp.MustCompile("^" + strings.NewReplacer("*", ".*", "?", ".").Replace(pattern) + "$")
		for _, text := range rapid.SliceOfN(words("a€/*"), 20, 20).Draw(t, "texts") {
			if got := httpapi.MatchGlob(pattern, text); got != model.MatchString(text) {
				t.Fatalf("%q on %q: %t", pattern, text, got)
			}
		}
	})
}

// A long glob on long keys can take seconds while it reads little.
func TestGlobCountsAsWork(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	for i := range 4 {
		setKey(t, m, fmt.Sprint("/", i, strings.Repeat("a", 30_000)), "")
	}
	h := httpapi.NewServer(m, httpapi.Config{}).Handler()
	for length, endsEarly := range map[int]bool{10: false, 1000: true} {
		w := direct(h, "GET", "/v2/search?match=glob&q="+strings.Repeat("b", length), "")
		if more := w.Header().Get("Link") != ""; w.Code != http.StatusOK || more != endsEarly {
			t.Errorf("a glob of %d bytes: status %d, next page: %t", length, w.Code, more)
		}
	}
}
