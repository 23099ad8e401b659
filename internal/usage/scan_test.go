package usage

import (
	"fmt"
	"strconv"
	"testing"
)

func TestChildOfKey(t *testing.T) {
	for _, tt := range []struct {
		key, prefix, separator string
		depth                  int
		want                   string
	}{
		{"/a/b/c", "", "/", 1, "/a/"},
		{"a/b/c", "", "/", 2, "a/b/"},
		{"/a/b/c", "/a", "/", 1, "/a/b/"},
		{"/a/b/c", "/a/", "/", 9, "/a/b/c"},
		{"/a", "/a", "/", 1, "/a"},
		{"s::1::2", "", "::", 1, "s::"},
		{"\xff/1", "", "/", 1, `\xff/`},
	} {
		s := Scan{Prefix: tt.prefix, Separator: tt.separator, Depth: tt.depth}
		s.Key(tt.key, 0)
		if got := s.Report(byChanges, 1).Children[0].Prefix; got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestCulpritsSurfaceAmongManyChildren(t *testing.T) {
	const n = 4 * maxEntries
	s := Scan{Separator: "/", Depth: 1}
	for i := range n {
		if s.Change(strconv.Itoa(i)); i >= n/2 && i%100 == 0 {
			s.Change("a/deep/key")
			s.Change("gone/" + strconv.Itoa(i))
		}
	}
	for i := range n {
		s.Key(strconv.Itoa(i), 100)
	}
	s.Key("a/deep/key", 1)
	s.Key("big", 997)
	r := s.Report(Measures["bytes"], 1)
	const want = "[{{big []} false {1 1000 0}} {{a/ []} true {1 11 200}} {{gone/ []} true {0 0 200}}] [{{a/deep/key []} 200}]"
	if got := fmt.Sprint(r.Children, r.MostChanged); got != want || r.Rest.Keys != n || r.Rest.Changes != n || !r.Approximate {
		t.Errorf("got %+v", r)
	}
	if size := max(len(s.children.index), len(s.changed.index)); size > maxEntries {
		t.Errorf("a table has %d entries", size)
	}
}

func TestDeletedDirectoryHasOneRow(t *testing.T) {
	s := Scan{Prefix: "/", Separator: "/", Depth: 1}
	s.Change("/a/k")
	s.Change("/a")
	if got := fmt.Sprint(s.Report(byChanges, 9).Children); got != "[{{/a/ []} true {0 0 2}}]" {
		t.Errorf("got %s", got)
	}
}
