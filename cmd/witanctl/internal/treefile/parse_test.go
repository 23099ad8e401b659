package treefile

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

func TestDumpKeepsEveryValue(t *testing.T) {
	pieces := []string{" ", "\n", "\r", "\t", "a", "#", ": ", "- ", "---", "...", "'", `"`, `\`, "null", "1.0", "\x00", "\x7f", "\xff", "\u0085", "\u2028", "\ufeff", "😀"}
	rapid.Check(t, func(t *rapid.T) {
		var file bytes.Buffer
		w, want := NewDumpWriter(&file, "/", rapid.Bool().Draw(t, "yaml")), New("/")
		for _, key := range []string{"/a", "/b: #"} {
			want.Nodes[key] = Node{Key: key, Value: strings.Join(rapid.SliceOf(rapid.SampledFrom(pieces)).Draw(t, key), "")}
			_ = w.Add(want.Nodes[key])
		}
		_ = w.Finish(0)
		got, err := Parse(file.Bytes())
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Fatalf("%v\n%s\n%s", err, diff, &file)
		}
	})
}

func TestParseAccepts(t *testing.T) {
	for input, want := range map[string]string{
		"a: 1.10":                      "1.10",
		"a: 2001-01-01":                "2001-01-01",
		"a:":                           "",
		"b: &b {a: x}\n<<: *b":         "x",
		"---\na: x\n---\n":             "x",
		`{"a": 12345678901234567890}`:  "12345678901234567890",
		`{"a": "\ud83d\ude00\/"}`:      "😀/",
		"\ufeff{\"a\":\r\n\ttrue}\r\n": "true",
		"\xff\xfea\x00:\x00 \x00x\x00": "x",
	} {
		if tree, err := Parse([]byte(input)); err != nil || tree.Nodes["/a"] != (Node{Key: "/a", Value: want}) {
			t.Errorf("Parse(%q) = %v, %v; want /a = %q", input, tree, err, want)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	const head = "format: witan-dump/1\nroot: /a\n"
	for input, want := range map[string]string{
		" \r\n":                "empty",
		"text":                 "expected a dump",
		"a: \xff":              "not text",
		"a: 1\na/b: 2":         "is a directory",
		"../a: 1":              "not a valid name",
		"a: &a [*a]":           "contains itself",
		"a: 1\n---\nb: 2":      "more than one document",
		"format: witan-dump/9": "newer witanctl",

		head + "nodes: [{key: /a}]":                      "cut short",
		head + "index: 1\nnodes: [{key: /b}]":            "not below the root",
		head + "index: 1\nnodes: [{key: /a, valeu: x}]":  "valeu",
		head + "index: 1\nnodes: [{key: /a, ttl: -1}]":   "TTL",
		head + "index: 1\nnodes: [{key: /a}, {key: /a}]": "twice",
	} {
		if _, err := Parse([]byte(input)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q): %v; want %q", input, err, want)
		}
	}
}
