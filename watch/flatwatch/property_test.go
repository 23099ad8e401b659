package flatwatch

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"pgregory.net/rapid"

	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
)

// TestAgainstModel applies random writes, compactions and reads to a hub on a real store. It compares
// what each watcher gets with a filter over a list of all changes.
func TestAgainstModel(t *testing.T) {
	r := newReplica(t, 0) // a store is slow to open, so each run has a prefix of its own in one
	runs := 0
	rapid.Check(t, func(t *rapid.T) {
		runs++
		r.Hub = New(r.store, rapid.SampledFrom([]int{0, 4 << 10, 1 << 20}).Draw(t, "tail"))
		m := &model{replica: r, prefix: fmt.Sprintf("%06d/", runs), values: map[string]string{}, first: r.store.Revision() + 1}
		t.Repeat(map[string]func(*rapid.T){
			"write":    func(t *rapid.T) { m.Publish(m.write(t)) },
			"snapshot": func(t *rapid.T) { m.write(t); m.Skip() },
			"compact":  m.compact,
			"watch":    m.watch,
			"read":     func(t *rapid.T) { m.read(t, m.pick(t), math.MaxInt64) },
			"bounded":  func(t *rapid.T) { m.read(t, m.pick(t), m.revision(t, 0)) },
			"stall":    func(t *rapid.T) { m.pick(t).DropBuffered() },
		})
		for _, w := range m.watchers {
			for m.read(t, w, math.MaxInt64) {
				continue
			}
			w.Close()
		}
		if n := len(m.registry.keys) + len(m.registry.ranges) + m.previous + m.Stats().Streams; n != 0 || m.registry.root != nil {
			t.Fatalf("%d things are left of closed watchers", n)
		}
	})
}

// change is an event of the model.
type change struct {
	revision         int64
	key, value, prev string // values are never empty, so an empty one is a missing key
}

type model struct {
	*replica
	prefix   string
	first    int64 // the first revision of this run
	values   map[string]string
	changes  []change
	watchers []*modelWatcher

	compactions []int64
}

type modelWatcher struct {
	v3kv.Watcher
	request *pb.WatchCreateRequest
	next    int64 // the first revision that it has not got
	bareAt  int64
	waker   wakeFlag // set if it is due
	over    bool
}

var modelKeys = []string{"a", "a\x00", "b", "b000100", "c", "d"}

func (m *model) key(t *rapid.T) string {
	return m.prefix + rapid.SampledFrom(modelKeys).Draw(t, "key")
}

// revision draws one of this run, or one up to ahead in the future.
func (m *model) revision(t *rapid.T, ahead int64) int64 {
	return rapid.Int64Range(m.first, max(m.first, m.store.Revision()+ahead)).Draw(t, "revision")
}

// write applies a log entry of a few commands. Some overflow a queue, and a few are too large to be published.
func (m *model) write(t *rapid.T) []flat.Result {
	var ops []any
	revision := m.store.Revision()
	for range rapid.IntRange(1, 3).Draw(t, "commands") {
		var keys []string
		value := fmt.Sprint("v", revision)
		switch kind := rapid.IntRange(0, 99).Draw(t, "kind"); {
		case kind < 50:
			keys, value = []string{m.key(t)}, value+strings.Repeat(".", kind%2*600) // long previous values are loaded on demand
		case kind < 70:
			for _, key := range rapid.Permutation(modelKeys).Draw(t, "keys")[:3] {
				keys = append(keys, m.prefix+key)
			}
		case kind == 70:
			keys = numbered(m.prefix+"b", 1100)
		case kind < 75:
			keys = numbered(m.prefix+"b", 140)
		default:
			start, end := m.key(t), m.key(t)
			keys = slices.DeleteFunc(slices.Sorted(maps.Keys(m.values)), func(key string) bool { return key < start || key >= end })
			ops, value = append(ops, remove(start, end)), ""
		}
		if value != "" {
			ops = append(ops, putAll(value, keys...))
		}
		revision += int64(min(len(keys), 1))
		for _, key := range keys {
			m.changes = append(m.changes, change{revision, key, value, m.values[key]})
			if m.values[key] = value; value == "" {
				delete(m.values, key)
			}
		}
	}
	return m.apply(ops...)
}

func (m *model) compact(t *rapid.T) {
	if revision := m.revision(t, 0); revision > m.store.Compacted() && revision <= m.store.Revision() {
		m.commit(&pb.CompactionRequest{Revision: revision})
		m.compactions = append(m.compactions, revision)
	}
}

func (m *model) watch(t *rapid.T) {
	r := &pb.WatchCreateRequest{Key: []byte(m.key(t)), PrevKv: rapid.Bool().Draw(t, "prev")}
	r.RangeEnd = []byte(rapid.SampledFrom([]string{"", "\x00", m.key(t)}).Draw(t, "end"))
	r.Filters = rapid.SampledFrom([][]pb.WatchCreateRequest_FilterType{
		nil, nil, {pb.WatchCreateRequest_NOPUT}, {pb.WatchCreateRequest_NODELETE},
	}).Draw(t, "filters")
	w := &modelWatcher{request: r, next: m.store.Revision() + 1}
	if rapid.Bool().Draw(t, "has a start") {
		r.StartRevision = m.revision(t, 3)
		w.next = r.StartRevision
	}
	if w.next == m.store.Compacted() {
		w.bareAt = w.next
	}
	var err error
	if w.Watcher, err = m.Watch(r); (err != nil) != m.lost(w) || err != nil && !m.isCompacted(err) {
		t.Fatalf("a watch from %d, compacted at %d: %v", w.next, m.store.Compacted(), err)
	}
	if w.waker.Wake(); err == nil {
		m.watchers = append(m.watchers, w)
	}
}

// lost reports whether the history lacks w's next revision.
func (m *model) lost(w *modelWatcher) bool { return w.next < m.store.Compacted() }

func (m *model) isCompacted(err error) bool {
	e, ok := errors.AsType[*v3kv.CompactedError](err)
	return ok && e.Revision <= m.store.Compacted()
}

func (m *model) pick(t *rapid.T) *modelWatcher {
	if len(m.watchers) == 0 {
		t.Skip("nobody watches")
	}
	return m.watchers[rapid.IntRange(0, len(m.watchers)-1).Draw(t, "watcher")]
}

// due returns, as show writes them, the events that w is owed up to a revision. Those of the bare
// revisions have no previous values.
func (m *model) due(w *modelWatcher, upTo int64, bare []int64) (events []string) {
	r := w.request
	start, end := string(r.Key), string(r.RangeEnd)
	for _, c := range m.changes {
		e := &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: c.revision, Key: []byte(c.key), Value: []byte(c.value)}}
		filter := pb.WatchCreateRequest_NOPUT
		if c.value == "" {
			e.Type, filter = mvccpb.Event_DELETE, pb.WatchCreateRequest_NODELETE
		}
		if r.PrevKv && c.prev != "" && !slices.Contains(bare, c.revision) {
			e.PrevKv = &mvccpb.KeyValue{Value: []byte(c.prev)}
		}
		inRange := c.key == start && end == "" || c.key >= start && (end == "\x00" || c.key < end)
		if inRange && c.revision >= w.next && c.revision <= upTo && !slices.Contains(r.Filters, filter) {
			events = append(events, show(e))
		}
	}
	return events
}

// read polls w once, and reports whether it has asked to be polled again.
func (m *model) read(t *rapid.T, w *modelWatcher, upTo int64) bool {
	if w.over {
		return false
	}
	woken := w.waker.Swap(false)
	events, err := w.Poll(nil, upTo, &w.waker)
	if err != nil {
		if w.over = true; len(events) > 0 || !m.isCompacted(err) || !m.lost(w) {
			t.Fatalf("at revision %d, compacted at %d: %d events and the error %v", w.next, m.store.Compacted(), len(events), err)
		}
		return false
	}
	var got []string
	for _, e := range events {
		got = append(got, show(e))
	}
	position := w.Position()
	// The history has no previous values at a compaction, but events that are in memory keep theirs.
	bare := slices.DeleteFunc(slices.Clone(m.compactions), func(revision int64) bool { return hasPrevious(events, revision) })
	switch want := m.due(w, position, append(bare, w.bareAt)); {
	case !slices.Equal(got, want):
		t.Fatalf("from %d to the position %d: got %.40q, want %.40q", w.next, position, got, want)
	case len(events) > 0 && (!woken || events[len(events)-1].Kv.ModRevision > upTo):
		t.Fatalf("got %.40q with the bound %d; woken: %v", got, upTo, woken)
	case position < w.next-1 || position < m.store.Revision() && !w.waker.Load():
		t.Fatalf("it waits at %d, after %d, and the store is at %d", position, w.next-1, m.store.Revision())
	}
	w.next = position + 1
	return w.waker.Load()
}

func hasPrevious(events []*mvccpb.Event, revision int64) bool {
	return slices.ContainsFunc(events, func(e *mvccpb.Event) bool { return e.Kv.ModRevision == revision && e.PrevKv != nil })
}

// TestRegistryFindsEverySpan compares the interval tree with a search of all ranges.
func TestRegistryFindsEverySpan(t *testing.T) {
	r := newReplica(t, 0)
	key := rapid.SliceOfN(rapid.SampledFrom([]byte{0, 'a', 'b', 'c'}), 0, 3)
	rapid.Check(t, func(t *rapid.T) {
		h := New(r.store, 0)
		var open []*watcher
		for range rapid.IntRange(1, 60).Draw(t, "watchers") {
			w, _ := h.Watch(&pb.WatchCreateRequest{Key: key.Draw(t, "key"), RangeEnd: key.Draw(t, "end")})
			open = append(open, w.(*watcher))
			if i := rapid.IntRange(0, 3*len(open)).Draw(t, "closed"); i < len(open) {
				open[i].Close()
				open = slices.Delete(open, i, i+1)
			}
			e := event{bare: &mvccpb.Event{Kv: &mvccpb.KeyValue{Key: key.Draw(t, "changed")}}}
			found := h.registry.AppendMatching(nil, e)
			for _, w := range open {
				i := slices.Index(found, w.inner)
				if matches := (rules{}).Matches(w.inner.Filter(), e); matches != (i >= 0) {
					t.Fatalf("the key %q and the span %q: matches is %v", e.bare.Kv.Key, w.inner.Filter().group.Range, matches)
				} else if matches {
					found = slices.Delete(found, i, i+1)
				}
			}
			if len(found) > 0 {
				t.Fatalf("%d watchers were found twice, or are closed", len(found))
			}
		}
	})
}
