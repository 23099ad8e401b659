package mvcc

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func newCachingEngine(t *testing.T, cacheBytes int64) *testEngine {
	t.Helper()
	e := newTestEngine(t, 1_000_000)
	e.cache = cacheBytes
	e.must(e.reopen())
	return e
}

// checkSpans checks the order, the sizes and the accounting of the range cache.
func (e *testEngine) checkSpans() {
	e.t.Helper()
	c := &e.layers.ranges
	var bytes int64
	end := ""
	for _, s := range c.spans {
		if s.from < end || s.to <= s.from || len(s.entries) > maxSpanEntries {
			e.t.Fatalf("span [%q, %q) with %d entries follows %q", s.from, s.to, len(s.entries), end)
		}
		end = s.to
		bytes += s.ownBytes()
		for i := range s.entries {
			bytes += entryBytes(&s.entries[i])
		}
	}
	if bytes != c.bytes || bytes > c.limit || c.deleted.bytes > c.deleted.limit {
		e.t.Fatalf("the spans hold %d bytes, counted %d, limit %d; deletions hold %d", bytes, c.bytes, c.limit, c.deleted.bytes)
	}
}

// onDisk reports whether a scan of dir at the frontier would need Badger.
func (e *testEngine) onDisk(dir string) bool {
	for from, to := keysBelow(dir); from < to; {
		var found coverage
		if _, from, found = e.layers.ranges.read(nil, from, to, e.Head().Frontier, 0); found != cached {
			return true
		}
	}
	return false
}

func (e *testEngine) list(dir string) (names []string) {
	v, release := e.view(math.MaxUint64)
	defer release()
	from, to := keysBelow(dir)
	e.must(v.Scan(from, to, v.frontier, 0, func(key string, _ Version) bool {
		names = append(names, key[len(from):])
		return true
	}))
	return names
}

// Scans and lookups agree with a model at old and new indexes, whatever is cached, and also when
// writes and flushes happen in the middle of a scan.
func TestRangeCacheAgreesWithModel(t *testing.T) {
	for seed, cacheBytes := range []int64{20 << 10, 100 << 10, 200 << 10, 8 << 20} {
		t.Run(fmt.Sprint(cacheBytes), func(t *testing.T) {
			t.Parallel()
			m := &scanModel{e: newCachingEngine(t, cacheBytes), rand: rand.New(rand.NewPCG(uint64(seed), 1)), now: map[string]string{}}
			m.e.layers.db.large = leastLarge
			for step := range 1500 {
				m.e.layers.db.largeReads.heavy.Store(step/100%2 == 1)
				m.step()
				m.e.checkSpans()
			}
		})
	}
}

type scanModel struct {
	e     *testEngine
	rand  *rand.Rand
	now   map[string]string
	views []modelView
}

type modelView struct {
	*View
	release func()
	want    map[string]string
}

func (m *scanModel) path() string { return fmt.Sprintf("/%03d", m.rand.IntN(400)) }

func (m *scanModel) write() {
	first, remove := m.rand.IntN(400), m.rand.IntN(5) < 2
	for i := range 1 + m.rand.IntN(2)*m.rand.IntN(2)*m.rand.IntN(40) {
		path, value := fmt.Sprintf("/%03d", first+i), fmt.Sprint(m.rand.Uint32())
		if m.rand.IntN(25) == 0 {
			value += strings.Repeat("x", []int{leastLarge, maxSpanValue}[m.rand.IntN(2)])
		}
		if m.now[dataKey(path)] = value; remove {
			value = ""
			delete(m.now, dataKey(path))
		}
		m.e.write(path, value)
	}
}

func (m *scanModel) step() {
	switch n := m.rand.IntN(200); {
	case n == 0:
		m.keepViews(0)
		m.e.Flush()
		m.e.must(m.e.reopen())
	case n < 5:
		m.e.Flush()
	case n < 100:
		m.write()
	case n < 160 || len(m.views) == 0:
		m.keepViews(8)
		v, release := m.e.view(math.MaxUint64)
		m.views = append(m.views, modelView{v, release, maps.Clone(m.now)})
		m.check(m.views[len(m.views)-1])
	default:
		m.check(m.views[m.rand.IntN(len(m.views))])
	}
}

func (m *scanModel) keepViews(n int) {
	for len(m.views) > n {
		i := m.rand.IntN(len(m.views))
		m.views[i].release()
		m.views = slices.Delete(m.views, i, i+1)
	}
}

func (m *scanModel) check(v modelView) {
	from, to, limit := dataKey(m.path()), dataKey(m.path()), 1+m.rand.IntN(200)
	from, to = min(from, to), max(from, to)
	var got, want []string
	for _, key := range slices.Sorted(maps.Keys(v.want)) {
		if from <= key && key < to && len(want) < limit {
			want = append(want, key+"="+v.want[key])
		}
	}
	m.e.must(v.Scan(from, to, v.frontier, 0, func(key string, version Version) bool {
		if got = append(got, key+"="+version.Value); m.rand.IntN(100) == 0 {
			m.write()
			if m.rand.IntN(10) == 0 {
				m.e.Flush()
			}
		}
		return len(got) < limit
	}))
	if !slices.Equal(want, got) {
		m.e.t.Fatalf("scan at %d of %d (-want +got):\n%s", v.frontier, m.e.Head().Frontier, cmp.Diff(want, got))
	}
	for range 5 {
		if path := m.path(); m.e.read(v.View, path) != v.want[dataKey(path)] {
			m.e.t.Fatalf("%s at %d is %q, want %q", path, v.frontier, m.e.read(v.View, path), v.want[dataKey(path)])
		}
	}
}

func TestQueueIsReadFromMemory(t *testing.T) {
	t.Parallel()
	e := newCachingEngine(t, 1<<20)
	for i := range 5000 {
		if e.write(fmt.Sprintf("/q/%05d", i), "job"); i >= 200 {
			e.write(fmt.Sprintf("/q/%05d", i-200), "")
		}
	}
	for i := 4800; i < 4999; i++ {
		e.write(fmt.Sprintf("/q/%05d", i), "")
	}
	check := func(when string) {
		t.Helper()
		if e.onDisk("/q") || len(e.layers.ranges.spans) > 3 || !slices.Equal(e.list("/q"), []string{"04999"}) {
			t.Fatalf("%s: on disk %t, in %d spans: %v", when, e.onDisk("/q"), len(e.layers.ranges.spans), e.list("/q"))
		}
	}
	check("at first")
	e.Flush()
	e.must(e.reopen())
	check("after a restart")

	e.layers.ranges = newRangeCache(e.cache / 4)
	e.list("/q")
	check("after an eviction and one scan")

	for i := range 3000 {
		e.write(fmt.Sprintf("/z/%05d", i), "far more keys than the cache holds")
	}
	if e.Flush(); len(e.list("/z")) != 3000 || !e.onDisk("/z") || e.onDisk("/q") {
		t.Fatalf("after writing and listing many keys: they are on disk %t, the queue %t", e.onDisk("/z"), e.onDisk("/q"))
	}
}

// The writer does not repeat every tombstone of a torn flush: the store's sweeper finds its keys gone.
func TestTornTombstoneIsNotHiddenByCaches(t *testing.T) {
	t.Parallel()
	e := newCachingEngine(t, 1<<20)
	e.write("/d/masked", "v")
	e.Flush()
	e.write("/other", "v")
	e.Publish([]Mutation{{dataKey("/d/masked"), Version{Index: 2, Tombstone: true}}}, e.Head())
	e.must(e.SimulatePowerCut(func() bool { return true }))
	_ = e.reopen()

	before, _ := e.view(math.MaxUint64)
	if e.read(before, "/d/masked") != "v" || len(e.list("/d")) != 1 {
		t.Fatal("the key is missing at the checkpoint")
	}
	e.write("/other", "v")
	after, _ := e.view(math.MaxUint64)
	if value, names := e.read(after, "/d/masked"), e.list("/d"); value != "" || len(names) != 0 {
		t.Errorf("past its tombstone the key has the value %q, and the directory %v", value, names)
	}
}
