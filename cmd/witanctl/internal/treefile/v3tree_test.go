package treefile

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

func TestV3DumpKeepsEveryKey(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"/", "/", "..", "a", "0", "10", "2", "-", " ", "\n", "\x00", "\xff", "\u0085", "\x1b", ": ", "null"})
	text := func(t *rapid.T, least int) string {
		return strings.Join(rapid.SliceOfN(pieces, least, 4).Draw(t, "text"), "")
	}
	rapid.Check(t, func(t *rapid.T) {
		root := text(t, 0)
		want := rapid.SliceOfDistinct(rapid.Custom(func(t *rapid.T) Node {
			n := Node{Key: Below(root) + text(t, 1), Value: text(t, 0), Lease: rapid.Int64().Draw(t, "lease")}
			if n.Lease != 0 {
				n.TTL = rapid.Int64Range(1, maxLeaseTTL).Draw(t, "ttl")
			}
			return n
		}), func(n Node) string { return n.Key }).Draw(t, "nodes")
		var file bytes.Buffer
		w := NewDumpWriter(&file, V3, root, rapid.Bool().Draw(t, "yaml"))
		for _, n := range want {
			_ = w.Add(n)
		}
		_ = w.Finish(7)
		dump := file.String()
		got, err := parse(&file, Options{Layout: V3}, rapid.IntRange(1, 200).Draw(t, "piece"))
		if err != nil || cli.Escape(dump) != dump || got.Tree.Root != root || got.Tree.Index != 7 {
			t.Fatalf("%v\n%q", err, dump)
		}
		slices.SortFunc(want, func(a, b Node) int { return strings.Compare(a.Key, b.Key) })
		if all := slices.Collect(got.Tree.All()); !slices.Equal(want, all) {
			t.Fatalf("%s\n%s", cmp.Diff(want, all), dump)
		}
	})
}

func v3Dump(root, nodes string) string {
	return fmt.Sprintf("format: witan-dump/2\nroot: %q\nnodes: [%s]\nrevision: 1", root, nodes)
}

func TestFilesOfOneLayoutInTheOther(t *testing.T) {
	for _, tt := range []struct {
		layout      Layout
		input, want string // the tree and the warnings, or a part of the error
	}{
		{V3, `{"a": 1, "a/b": 2, "/c//d": 3, "..": {"e": 4}, "l": [5], "none": {}}`, `/../e=4 /a=1 /a/b=2 /c//d=3 /l/0=5 [v3 has no directories, so the empty ones are left out: ["/none"]]`},
		{V3, `{"a": {"b": 1}, "a/b": 2}`, `"/a/b" occurs twice`},
		{V3, `{"a": {"b": 1}, "a": {"c": 2}}`, `"/a" occurs twice`},
		{V3, `{"header":{"raft_term":2},"kvs":[{"key":"YS8vYg==","value":"MQ=="}]}`, "a//b=1 []"},
		{V3, `[{"key":"a/","flags":0,"value":""},{"key":"a/b","flags":0,"value":"MQ=="}]`, "a/= a/b=1 []"},
		{V3, "format: witan-dump/1\nroot: /\nnodes: [{key: /a, dir: true, ttl: 5}, {key: /a/b/c, ttl: 9}, {key: /a/d, ttl: 2}, {key: /ab}]\nindex: 1", "/a/b/c=(5) /a/d=(2) /ab= []"},
		{V3, v3Dump("/a", "{key: /ab}"), `"/ab" is not below the root "/a"`},
		{V3, v3Dump("", "{key: a}, {key: a}"), `"a" occurs twice`},
		{V3, v3Dump("", "{value: a}"), "a key is empty"},
		{V3, v3Dump("", "{key: a, lease: 7}"), `has a "lease" but no "ttl"`},
		{V3, v3Dump("", "{key: a, lease: x, ttl: 1}"), "hexadecimal"},
		{V3, v3Dump("", "{key: a, dir: true}"), "v3 has none"},
		{V3, v3Dump("", "{key: a, keyEncoding: base64}"), "not valid base64"},
		{V3, "format: witan-dump/2\nroot: a\nnodes: [{key: a}]", `"revision", is missing`},
		{V2, "format: witan-dump/1\nroot: /\nnodes: [{key: /a, lease: 7, ttl: 1}]\nindex: 1", `unknown field "lease"`},
		{V2, v3Dump("a/", "{key: a/}, {key: a/b, value: 1}"), `/a/ /a/b=1 [keys get a slash at their start (2 keys, such as "a/")]`},
		{V2, v3Dump("", "{key: /a, lease: 7, ttl: 5}"), "/a=(5) [v2 has no leases"},
		{V2, v3Dump("", "{key: a}, {key: /a}"), `"/a" occurs twice`},
		{V2, v3Dump("", "{key: /a/, value: 1}"), `"/a" is a directory and cannot also have a value`},
		{V2, v3Dump("", "{key: /a//b}"), `"/a//b" cannot be a key`},
		{V2, v3Dump("", "{key: /w==, keyEncoding: base64}"), `"/\xff" is not UTF-8`},
	} {
		file, err := Parse(strings.NewReader(tt.input), Options{Layout: tt.layout})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(outline(file.Tree), " ", file.Warnings)
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s\ngot  %s\nwant %s", tt.input, got, tt.want)
		}
	}
}

func TestMovedV3(t *testing.T) {
	for _, tt := range []struct{ root, keys, steps, want string }{
		{"/a", "/a /a/ /a//b", "x", "x= x/= x//b="},
		{"/a", "/a /a/b", "x/", "would have no name"},
		{"/a/", "/a/ /a/b", "x y/z/", "y/z/= y/z/b="},
		{"/a", "/a/b/c /a/b/d", "/long/name narrow x", "x/c= x/d="},
		{"", "/a /b", "/x", "/x/a= /x/b="},
		{"", "/a a", "/x", "/x//a= /x/a="},
	} {
		var b Builder
		for key := range strings.FieldsSeq(tt.keys) {
			b.Add(Node{Key: key})
		}
		tree, err := b.Tree(V3, tt.root), error(nil)
		for step := range strings.FieldsSeq(tt.steps) {
			if step == "narrow" {
				tree = tree.Narrowed()
			} else {
				tree, err = tree.Moved(step)
			}
		}
		if err != nil {
			if !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%+v: %v", tt, err)
			}
			continue
		}
		for i := range tree.Len() {
			if at, found := tree.Find(tree.At(i).Key); at != i || !found || outline(tree) != tt.want {
				t.Errorf("%+v: %s, with key %d found at %d, %t", tt, outline(tree), i, at, found)
			}
		}
	}
}
