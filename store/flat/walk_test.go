package flat

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// A walk that skips gives the same keys whether it steps or seeks, also past a prefix that ends in 0xff.
func TestWalkSkips(t *testing.T) {
	t.Parallel()
	r := newSmall(t)
	var want []string
	for _, dir := range []struct {
		name string
		keys int
	}{{"a/", 1}, {"b/", stepsBeforeSeek}, {"c/", stepsBeforeSeek + 1}, {"c0", 1}, {"d\xff", 3 * stepsBeforeSeek}, {"e/", 2}, {"\xff\xff", 2 * stepsBeforeSeek}} {
		for i := range dir.keys {
			r.put(fmt.Sprintf("%s%03d", dir.name, i), strings.Repeat(dir.name, inlineBytes), 0)
		}
		want = append(want, dir.name+"000")
	}
	all := &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}
	all.Revision = must(r.Walk(all, func(*Cursor) bool { return false }))
	r.put("a0later", "", 0)

	var got []string
	revision := must(r.Walk(all, func(c *Cursor) bool {
		if value := must(c.Value()); string(value) != strings.Repeat(c.Key()[:2], inlineBytes) || c.KeyValue().Value != nil {
			t.Errorf("%q has the value %.20q", c.Key(), value)
		}
		got = append(got, c.Key())
		c.Skip(2)
		return true
	}))
	if !slices.Equal(got, want) || revision != all.Revision {
		t.Errorf("got %q at %d, want %q at %d", got, revision, want, all.Revision)
	}
}
