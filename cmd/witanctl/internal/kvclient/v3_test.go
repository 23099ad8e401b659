package kvclient

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

const maxRequestBytes = 1 << 20

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// fixture is the keys of one member, with a client for what others do to them.
type fixture struct {
	Client
	*testing.T
	other *clientv3.Client
}

func TestV3(t *testing.T) {
	m := binaries.Start(t, "--max-request-bytes", fmt.Sprint(maxRequestBytes))
	c := must(clientv3.New(clientv3.Config{Endpoints: []string{m.URL}, Logger: zap.NewNop()}))
	s := V3(c, time.Minute, t.Errorf)
	defer s.Close()
	run := func(name string, test func(fixture)) { t.Run(name, func(t *testing.T) { test(fixture{s, t, c}) }) }
	run("pages", fixture.testPages)
	run("conflicts", fixture.testConflicts)
	run("skips", fixture.testSkips)
	run("largest value", fixture.testLargestValue)
	run("leases", fixture.testLeases)
	run("changes", fixture.testChanges)
	run("compaction", fixture.testCompaction)
	run("large page", fixture.testLargePage)
	run("outage", func(f fixture) {
		index := must(f.Walk(f.Context(), "", WalkOptions{}, func(treefile.Node) error { return nil }))
		m.Kill()
		if err := f.AwaitChange(f.Context(), "quiet", index); err == nil {
			f.Error("a lost cluster looks like a change")
		}
	})
}

func (f fixture) apply(changes ...undo.Step) (int, error) {
	return Apply(f.Context(), f.Client, slices.Values(changes), ApplyOptions{})
}

func additions(prefix string, count int, value string) (changes []undo.Step) {
	for i := range count {
		changes = append(changes, undo.Step{New: &treefile.Node{Key: fmt.Sprintf("%s%03d", prefix, i), Value: value}})
	}
	return changes
}

func (f fixture) read(root string, o WalkOptions) (nodes []treefile.Node) {
	must(f.Walk(f.Context(), root, o, func(n treefile.Node) error {
		nodes = append(nodes, n)
		return nil
	}))
	return nodes
}

func (f fixture) put(key, value string) int64 {
	return must(f.other.Put(f.Context(), key, value)).Header.Revision
}

// The pages of a listing show one revision.
func (f fixture) testPages() {
	const keys = firstPageKeys + 50
	must(f.apply(additions("p/", keys, "old")...))
	seen := 0
	must(f.Walk(f.Context(), "p", WalkOptions{}, func(n treefile.Node) error {
		if seen == 0 {
			f.put("p/149", "new")
			f.put("p/150", "new")
		}
		if n.Key != fmt.Sprintf("p/%03d", seen) || n.Value != "old" {
			f.Errorf("key %d is %+v", seen, n)
		}
		seen++
		return nil
	}))
	if seen != keys {
		f.Errorf("%d keys, want %d", seen, keys)
	}
}

// A write made meanwhile is never lost.
func (f fixture) testConflicts() {
	f.put("c/old", "1")
	old := must(f.Get(f.Context(), "c/old"))
	f.put("c/old", "theirs")
	f.put("c/added", "theirs")
	for _, c := range []undo.Step{{Old: old}, {Old: old, New: &treefile.Node{Key: "c/old"}}, {New: &treefile.Node{Key: "c/added"}}} {
		done, err := f.apply(additions("c/", 1, "")[0], c)
		if done != 0 || !errors.Is(err, ErrChanged) || !strings.HasPrefix(err.Error(), c.Key()) || len(f.read("c", WalkOptions{})) != 2 {
			f.Errorf("%s: %d changes made, error %v", c.Key(), done, err)
		}
	}
}

// More conflicts than a batch may meet, and an ended lease, for which the server names no key.
func (f fixture) testSkips() {
	changes := additions("s/", 40, "ours")
	changes[39].New.Lease = 404
	for i := range 2 * maxResends {
		f.put(changes[2*i].Key(), "theirs")
	}
	done, err := Apply(f.Context(), f.Client, slices.Values(changes), ApplyOptions{MaySkip: func(undo.Step) bool { return true }})
	ours := slices.DeleteFunc(f.read("s", WalkOptions{}), func(n treefile.Node) bool { return n.Value != "ours" })
	if skipped, ok := errors.AsType[*SkippedError](err); !ok || done != 39-2*maxResends || len(ours) != done || len(skipped.Keys) != 40-done {
		f.Errorf("%d changes made, %d stored, error %#v", done, len(ours), err)
	}
}

// What a put can store can be loaded, and a larger value is rejected before anything is written.
func (f fixture) testLargestValue() {
	const framing = 9 // of the two fields in a put
	fits := undo.Step{New: &treefile.Node{Key: "v/k", Value: strings.Repeat("x", maxRequestBytes-len("v/k")-framing)}}
	tooLarge := undo.Step{New: &treefile.Node{Key: "v/l", Value: strings.Repeat("x", maxRequestBytes+100)}}
	if done, err := f.apply(additions("v/", 1, "")[0], tooLarge); done != 0 || !strings.Contains(fmt.Sprint(err), "v/l: etcdserver: request is too large") {
		f.Errorf("%d changes made, error %v", done, err)
	}
	must(f.apply(additions("v/", 1, "")[0], fits))
	if got := must(f.Get(f.Context(), "v/k")); got == nil || got.Value != fits.New.Value {
		f.Error("the largest value is not stored")
	}
	if _, err := f.apply(fits); !errors.Is(err, ErrChanged) {
		f.Errorf("over a key that exists: %v", err)
	}
}

func (f fixture) testLeases() {
	const id, ttl = -7, 100_000
	leased := func(key string, lease int64) undo.Step {
		return undo.Step{New: &treefile.Node{Key: key, Lease: lease, TTL: ttl}}
	}
	must(f.apply(leased("l/a", id), leased("l/b", id), leased("l/c", 0)))
	nodes := f.read("l", WalkOptions{TTLs: true})
	if nodes[0].Lease != id || nodes[1].Lease != id || nodes[2].Lease == id || nodes[0].TTL < ttl/2 || nodes[2].TTL < ttl/2 {
		f.Fatalf("%+v", nodes)
	}
	must(f.other.Revoke(f.Context(), id))
	if past := f.read("l/a", WalkOptions{At: nodes[0].Index, TTLs: true})[0]; past.Lease != 0 || past.TTL != 1 {
		f.Errorf("with an ended lease: %+v", past)
	}
	if _, err := f.apply(undo.Step{New: &nodes[0]}); !errors.Is(err, ErrChanged) {
		f.Errorf("a key of the cluster has brought its lease back: %v", err)
	}
	must(f.apply(leased("l/a", id)))
}

func (f fixture) testCompaction() {
	ctx := f.Context()
	first := f.put("h", "compacted")
	f.put("h", "oldest")
	compacted := f.put("other", "")
	must(f.other.Delete(ctx, "h"))
	f.put("h", "again")
	must(f.other.Delete(ctx, "h"))
	must(f.other.Compact(ctx, compacted))
	var versions []string
	for v, err := range f.History(ctx, "h", true) {
		versions = append(versions, v.Action+" "+must(v, err).Value)
	}
	if want := []string{"delete ", "put again", "delete ", "put oldest"}; !slices.Equal(versions, want) {
		f.Errorf("the history is %q, want %q", versions, want)
	}

	waiting, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := f.AwaitChange(waiting, "quiet", uint64(first)); err != nil {
		f.Errorf("a wait from a compacted revision: %v", err)
	}

	must(f.apply(additions("k/", firstPageKeys+1, "")...))
	_, err := f.Walk(ctx, "k", WalkOptions{}, func(n treefile.Node) (err error) {
		if n.Key == "k/000" {
			_, err = f.other.Compact(ctx, f.put("other", ""))
		}
		return err
	})
	if !strings.Contains(fmt.Sprint(err), "was compacted while it was read") {
		f.Errorf("a listing that is overtaken: %v", err)
	}
}

// A page above maxPageBytes is read again in parts.
func (f fixture) testLargePage() {
	const size = maxRequestBytes - 1000
	const keys = maxPageBytes/size + 1
	must(f.apply(additions("big/", keys, strings.Repeat("x", size))...))
	if got := len(f.read("big", WalkOptions{})); got != keys {
		f.Errorf("%d keys, want %d", got, keys)
	}
}

// A short list comes from a window at the end of the history, in which no key has enough changes to be busy.
func (f fixture) testChanges() {
	put := func(key string, value int) { must(f.other.Put(f.Context(), key, fmt.Sprint(value))) }
	for i := range 45 {
		put("/changes/busy", i)
	}
	for i := range 300 {
		put(fmt.Sprint("/changes/", i), i)
	}
	for i := range 6 {
		put("/changes/busy", i)
	}
	put("/changes", 0)
	const limit = 8
	whole := must(f.Changes(f.Context(), "/changes", client.ChangesOptions{}))
	short := must(f.Changes(f.Context(), "/changes", client.ChangesOptions{Limit: limit}))
	if !reflect.DeepEqual(short.Changes, whole.Changes[:limit]) || short.Next != whole.Changes[limit].Index+1 {
		f.Errorf("the short list is not the start of the whole one: %+v", short)
	}
	if key := short.Changes[6].Keys[0].Key; key != "/changes/299" || !slices.Equal(short.Busy, []string{"/changes/busy"}) {
		f.Errorf("after five rows of %q comes %s", short.Busy, key)
	}
}
