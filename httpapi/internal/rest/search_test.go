package rest

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"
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
			if got := matchGlob(pattern, text); got != model.MatchString(text) {
				t.Fatalf("%q on %q: %t", pattern, text, got)
			}
		}
	})
}
