package store_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/internal/replicated"
)

// TestRandomReclaims cuts the history at random between random commands and accidents. Results, the
// running hash, and all that the store still claims to have must equal the model.
func TestRandomReclaims(t *testing.T) {
	fewChecks(t, "8")
	root := t.TempDir()
	rapid.Check(t, func(rt *rapid.T) {
		o := store.Options{
			CacheBytes:    rapid.SampledFrom([]int64{1, 16 << 10, replicated.DefaultCacheBytes}).Draw(rt, "cache"),
			Groups:        rapid.SampledFrom([]int{1, 4}).Draw(rt, "groups"),
			FirstIndex:    3,
			History:       rapid.SampledFrom([]int{7, 100_000}).Draw(rt, "history"),
			FlushInterval: rapid.SampledFrom([]time.Duration{time.Millisecond, never}).Draw(rt, "flush"),
		}
		o.SetLimits(rapid.SampledFrom([]int{0, 1024}).Draw(rt, "removed at once"), 1024, 5)
		p := &pair{t: rt, r: newReplica(rt, root, o), m: newModel(o.Group, o.Groups, o.FirstIndex)}
		p.m.expired = 1024
		defer func() { p.r.remove() }()
		rt.Repeat(map[string]func(*rapid.T){
			"":         p.keptPast,
			"command":  p.command,
			"command2": p.command,
			"sets":     p.sets,
			"remove":   p.removal,
			"advance":  p.advance,
			"reclaim":  p.reclaim,
			"accident": p.accident,
		})
	})
}

// sets writes enough to make a compaction worth it.
func (p *pair) sets(t *rapid.T) {
	for range 8 {
		p.apply(p.draw(t, store.OpSet))
	}
}

func (p *pair) reclaim(t *rapid.T) {
	limit := p.m.frontier - rapid.Uint64Range(0, 3).Draw(t, "spared")
	before := p.r.oldest()
	_, err := p.r.Reclaim(store.ReclaimOptions{
		HistoryBytes: rapid.SampledFrom([]int64{0, 0, 50_000}).Draw(t, "history bytes"), MaxIndex: limit,
	})
	p.r.must(err)
	if start := p.r.oldest(); start > max(before, limit+1) {
		t.Fatalf("the history starts at %d after a cut up to %d", start, limit)
	}
}

// keptPast compares the events from the start of the history on, and the tree at some of their indexes.
func (p *pair) keptPast(t *rapid.T) {
	start := p.r.oldest()
	want := slices.DeleteFunc(slices.Clone(p.m.events), func(e *store.Event) bool { return e.Index < start })
	got, err := p.r.Events(start, p.m.frontier, 1<<30)
	p.r.must(err)
	if count, _ := p.r.HistorySize(); count != len(want) || len(got) != len(want) {
		t.Fatalf("the history counts %d events and has %d, the model %d", count, len(got), len(want))
	}
	if len(want) > 0 {
		p.same("events", got, want)
	}
	first := max(start, p.r.opt.FirstIndex+1) - 1
	for _, at := range []uint64{first, rapid.Uint64Range(first, p.m.frontier).Draw(t, "at"), p.m.frontier} {
		e, rejected := p.r.GetAt(store.Key{}, true, at)
		p.compareGet(store.Key{}, true, at, e, rejected)
	}
}
