package render

import (
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

func TestScriptLoadsAgain(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"'", `"`, `\`, `'\''`, "$", "${A}", " ", "#", ": ", "\n", "\r", "\a", "é", "a", "0", "\nexport C="})
	rapid.Check(t, func(t *rapid.T) {
		want := variables{}
		for _, name := range []string{"A", "B"} {
			want[name] = strings.Join(rapid.SliceOf(pieces).Draw(t, name), "")
		}
		script := want.script(rapid.Bool().Draw(t, "terminal")) + "\n"
		file, err := treefile.Parse(strings.NewReader(script), treefile.Options{Expand: rapid.Bool().Draw(t, "expand")})
		if err != nil {
			t.Fatalf("%q: %v", script, err)
		}
		got := variables{}
		for n := range file.Tree.All() {
			got[n.Key[1:]] = n.Value
		}
		if !maps.Equal(got, want) {
			t.Fatalf("%q: got %q, want %q", script, got, want)
		}
	})
}
