package store_test

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

func batchOf(ops ...store.Command) store.Command {
	return store.Command{Op: store.OpBatch, Batch: ops}
}

func opOn(op store.Op, key, value string) store.Command {
	return store.Command{Op: op, Key: store.ParseKey(key), Value: value, Recursive: op == store.OpDelete}
}

func (m *model) clone() *model {
	c := *m
	c.nodes, c.trees, c.gone, c.events = maps.Clone(m.nodes), maps.Clone(m.trees), maps.Clone(m.gone), slices.Clone(m.events)
	return &c
}

// batch is an action of TestRandomCommands. A batch must have the effect of its operations applied
// one by one, or no effect if one is rejected. It is proposed twice.
func (p *pair) batch(t *rapid.T) {
	p.seq++
	c := store.Command{Op: store.OpBatch, Origin: 42, Boot: 1, Seq: p.seq, Settled: p.seq - 1, Time: 1 << 40, User: "ann"}
	before, mayFail := p.m.clone(), rapid.IntRange(0, 2).Draw(t, "may fail") == 0
	var want store.Result
	for range rapid.IntRange(1, 20).Draw(t, "operations") {
		op := p.draw(t, rapid.SampledFrom([]store.Op{
			store.OpSet, store.OpDelete, store.OpSet, store.OpDelete, store.OpCreate, store.OpCreateInOrder,
			store.OpUpdate, store.OpCompareAndSwap, store.OpCompareAndDelete,
		}).Draw(t, "op"))
		op.Floor = 0
		r := p.m.apply(op)
		if r.Err == nil {
			c.Batch, want.Batch = append(c.Batch, op), append(want.Batch, r.Event)
		} else if mayFail && len(c.Batch) > 1 {
			p.m, r.Err.Index = before, before.frontier
			want = store.Result{Err: r.Err.AtOp(len(c.Batch))}
			c.Batch = append(c.Batch, op)
			break
		}
	}
	if len(c.Batch) == 0 {
		return
	}
	want.Index = p.m.frontier
	got := p.r.apply(c)
	p.same("batch", got, want)
	for _, e := range got.Batch {
		p.removed(e)
	}
	want.Repeat, want.Err = true, nil
	if oldest, _ := p.kept(); want.Batch != nil && want.Batch[0].Index < oldest {
		want.Batch = nil // no longer known
	}
	p.same("repeated batch", p.r.apply(c), want)
}

// revisions is an action of TestRandomCommands. The pages of a key's revisions must equal the
// events that a watcher of the key received, in reverse order.
func (p *pair) revisions(t *rapid.T) {
	k := keyGen.Draw(t, "key")
	oldest, _ := p.kept()
	all, err := p.r.Events(oldest, p.m.frontier, 1<<30)
	p.r.must(err)
	var got, want []*store.Event
	for _, e := range slices.Backward(all) {
		if (store.Scope{Key: k}).Includes(e) {
			want = append(want, e)
		}
	}
	for _, r := range p.r.revisions(k, rapid.IntRange(1, 4).Draw(t, "limit")) {
		got = append(got, r.Event)
	}
	p.same("revisions", got, want)
}

// revisions reads all pages of a key's history.
func (r *replica) revisions(k store.Key, limit int) (all []store.Revision) {
	for q := (store.RevisionQuery{Limit: limit}); ; {
		page, err := r.Revisions(k, q)
		r.must(err)
		all = append(all, page.Revisions...)
		if q.Before = page.Next; page.Next == 0 {
			return all
		}
	}
}

func TestRevisionsKeepTimeAndUser(t *testing.T) {
	t.Parallel()
	r := newReplica(t, t.TempDir(), store.Options{Groups: 1})
	defer r.remove()
	const batches = 6 // enough events for several ranges
	for i := range int64(batches) {
		c := batchOf(slices.Repeat([]store.Command{opOn(store.OpSet, "/other", "")}, store.MaxBatchOps)...)
		c.Batch[7], c.Time, c.User = opOn(store.OpSet, "/k", fmt.Sprint(i)), i, strings.Repeat("u", int(i))
		r.apply(c)
	}
	r.move() // by a snapshot
	all := r.revisions(store.ParseKey("/k"), 4)
	if len(all) != batches {
		t.Fatalf("%d revisions, want %d", len(all), batches)
	}
	slices.Reverse(all)
	for i, rev := range all {
		if rev.Time != int64(i) || len(rev.User) != i || rev.Event.Node.Value != fmt.Sprint(i) {
			t.Errorf("revision %d is %+v with value %q", i, rev, rev.Event.Node.Value)
		}
	}
}

func TestBatchWorkIsBounded(t *testing.T) {
	t.Parallel()
	r := newReplica(t, t.TempDir(), store.Options{Groups: 1})
	defer r.remove()
	r.apply(opOn(store.OpSet, "/large", strings.Repeat("v", 1<<20)))
	deep := strings.Repeat("/d", store.MaxDepth-1)
	for name, op := range map[string]func(int) store.Command{
		"values read": func(int) store.Command { return opOn(store.OpCheck, "/large", "") },
		"values copied": func(int) store.Command {
			return store.Command{Op: store.OpUpdate, Key: store.ParseKey("/large"), Refresh: true}
		},
		"directories made": func(i int) store.Command { return opOn(store.OpSet, fmt.Sprint("/", i, deep), "") },
	} {
		c := batchOf()
		for i := range store.MaxBatchOps {
			c.Batch = append(c.Batch, op(i))
		}
		got := r.apply(c)
		if got.Err == nil || got.Err.Code != store.CodeInvalidField || got.Err.Op > 200 || got.Index != 1 {
			t.Errorf("%s: error %#v at index %d", name, got.Err, got.Index)
		}
	}
}

// With several groups the index of a backup may lie inside of a batch.
func TestBackupHoldsWholeBatches(t *testing.T) {
	t.Parallel()
	r := newReplica(t, t.TempDir(), store.Options{Groups: 1})
	defer r.remove()
	r.apply(batchOf(opOn(store.OpSet, "/a", ""), opOn(store.OpSet, "/b", ""), opOn(store.OpSet, "/c", "")))
	r.apply(batchOf(opOn(store.OpCheck, "/a", ""), opOn(store.OpSet, "/d", ""), opOn(store.OpSet, "/e", "")))
	for at, want := range []uint64{0, 3, 3, 3, 5, 5} {
		b, err := store.NewBackup([]*store.Store{r.Store}, backup.Info{Index: uint64(at), Groups: 1})
		r.must(err)
		var file bytes.Buffer
		r.must(b.WriteTo(&file, nil))
		b.Close()
		if b.Info().Index != want || !strings.Contains(file.String(), fmt.Sprintf(`"nodes":%d,`, want)) {
			t.Errorf("at %d: index %d, want %d and as many nodes", at, b.Info().Index, want)
		}
	}
}
