package treefile

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

func TestYAMLStyles(t *testing.T) {
	for text, want := range map[string]string{
		"/app/ключ 鍵":    "/app/ключ 鍵",
		"10.0.0.5:80":    "10.0.0.5:80",
		"30s":            "30s",
		"--force":        "--force",
		"8080":           `"8080"`,
		"1:30":           `"1:30"`,
		"2027-01-09":     `"2027-01-09"`,
		"No":             `"No"`,
		`{"it's":"a\b"}`: `'{"it''s":"a\b"}'`,
		"a\n\n\tb\n":     "|\n    a\n\n    \tb",
		"a\nb":           "|-\n    a\n    b",
		"a \nb":          `"a \nb"`,
		"a\t\nb":         `"a\t\nb"`,
		"a\r\n":          `"a\r\n"`,
	} {
		if got := string(appendYAMLScalar(nil, text)); got != want+"\n" {
			t.Errorf("%q is written as %s", text, got)
		}
	}
}

// nastyText joins a few pieces that mean something in YAML, to a terminal or to the code that reads pasted files.
func nastyText(random *rand.Rand) string {
	pieces := slices.Concat(strings.Split("-?:,[]{}#&*!|>'\"%@`\\/~=.+_017aex \t\r\n\x00\x7f\x1b\xff", ""), []string{
		"\n", "\n", "\n", " ", "a", ": ", " #", "- ", "---", "...", "<<", "null", "NULL", "true", "Off", ".inf", ".NaN", "0x", "0o", "0b",
		"1e3", "2027-01-09", "T10:00:00Z", "key: ", "revision: 1", "!!binary ", "${A}", "{{", "//",
		"\u0085", "\u009b", "\u00a0", "\u2028", "\u2029", "\u202e", "\ufeff", "\ufffd", "\uffff", "\U0010ffff", "é", "😀", "“",
	})
	var text strings.Builder
	for range random.IntN(7) {
		text.WriteString(pieces[random.IntN(len(pieces))])
	}
	return text.String()
}

func TestYAMLDumpLoadsBackExactly(t *testing.T) {
	for seed := range uint64(400) {
		random := rand.New(rand.NewPCG(seed, 0))
		var want []Node
		for range 50 {
			if key := nastyText(random); key != "" {
				want = append(want, Node{Key: key, Value: nastyText(random)})
			}
		}
		slices.SortFunc(want, func(a, b Node) int { return strings.Compare(a.Key, b.Key) })
		want = slices.CompactFunc(want, func(a, b Node) bool { return a.Key == b.Key })
		var file bytes.Buffer
		w := NewDumpWriter(&file, V3, "", true)
		for _, n := range want {
			_ = w.Add(n)
		}
		_ = w.Finish(1)
		dump := file.String()
		got, err := parse(&file, Options{Layout: V3}, 1+random.IntN(2000))
		if err != nil || cli.Escape(dump) != dump || !slices.Equal(slices.Collect(got.Tree.All()), want) {
			t.Fatalf("seed %d: %v\n%s", seed, err, dump)
		}

		// load takes any scalar as text, but other programs would see a number or a date.
		var typed struct{ Nodes []map[string]any }
		if err := yaml.Unmarshal([]byte(dump), &typed); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, dump)
		}
		for i, fields := range typed.Nodes {
			d := DumpOf(want[i])
			if fields["key"] != d.Key || (d.Value != "" && fields["value"] != d.Value) {
				t.Fatalf("seed %d: %#v is read as %#v", seed, d, fields)
			}
		}
	}
}
