package treefile

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestMovedAndNarrowed(t *testing.T) {
	file, err := parseCase("a: {b: {c: 1, d: 2}}")
	if err != nil {
		t.Fatal(err)
	}
	tree := file.Tree
	for _, step := range []struct{ root, want string }{
		{"/x", "/x/ /x/a/ /x/a/b/ /x/a/b/c=1 /x/a/b/d=2"},
		{"narrow", "/x/a/b/ /x/a/b/c=1 /x/a/b/d=2"},
		{"/", "/c=1 /d=2"},
		{"/y/z", "/y/z/ /y/z/c=1 /y/z/d=2"},
	} {
		if step.root == "narrow" {
			tree = tree.Narrowed()
		} else if tree, err = tree.Moved(step.root); err != nil {
			t.Fatal(err)
		}
		if got := outline(tree); got != step.want {
			t.Fatalf("%s: %s, want %s", step.root, got, step.want)
		}
		for i := range tree.Len() {
			if at, found := tree.Find(tree.At(i).Key); at != i || !found {
				t.Errorf("%s: Find(%s) = %d, %t", step.root, tree.At(i).Key, at, found)
			}
		}
	}
}

func TestListOrder(t *testing.T) {
	var got []string
	o := ListOrder[string]{Visit: func(key string) error {
		got = append(got, key)
		return nil
	}}
	for key := range strings.FieldsSeq("/l /l/0 /l/1 /l/10 /l/10/a /l/2 /l/2/a /ports /ports/443 /ports/80 /z /z/0 /z/10 /z/9") {
		_ = o.Add(key, "", key)
	}
	_ = o.Flush()
	if want := "/l /l/0 /l/1 /l/2 /l/2/a /l/10 /l/10/a /ports /ports/443 /ports/80 /z /z/0 /z/9 /z/10"; strings.Join(got, " ") != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestBuilderKeepsEveryNode(t *testing.T) {
	names := rapid.SampledFrom([]string{"0", "2", "10", "01", "1a", "-", "a", "a-", "a-longer-name", strings.Repeat("k", 200)})
	rapid.Check(t, func(t *rapid.T) {
		node := rapid.Custom(func(t *rapid.T) Node {
			return Node{
				Key:   "/" + strings.Join(rapid.SliceOfN(names, 1, 4).Draw(t, "key"), "/"),
				Value: strings.Repeat("v", rapid.SampledFrom([]int{0, 1, 15_000, 15_000, 20_000}).Draw(t, "size")),
				Dir:   rapid.Bool().Draw(t, "dir"), TTL: rapid.Int64Range(0, 300).Draw(t, "ttl"), Lease: rapid.Int64().Draw(t, "lease"), Index: rapid.Uint64().Draw(t, "index"),
			}
		})
		want := rapid.SliceOfNDistinct(node, 0, 80, func(n Node) string { return n.Key }).Draw(t, "nodes")
		var b Builder
		for _, n := range want {
			b.Add(n)
		}
		tree := b.Tree(V2, "/")
		for _, n := range want {
			if at, found := tree.Find(n.Key); !found || tree.At(at) != n {
				t.Fatalf("%s is not found, or has changed", n.Key)
			}
		}
	})
}
