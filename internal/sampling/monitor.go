package sampling

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/usage"
)

const (
	maxSamples     = 8           // that a member takes at a time
	maxSources     = 5 * MaxRows // in a table, before it is merged
	maxPrefixBytes = 256
)

// Monitor takes the samples of one member. The zero Monitor is ready, and safe for concurrent use.
type Monitor struct {
	active atomic.Bool // there is a table

	mu     sync.Mutex
	tables []*table // one for each sample in progress

	watchMu sync.Mutex // never held together with mu
	watches []*Watch
}

// Active reports whether a sample is being taken. If not, a request needs no call of Add.
func (m *Monitor) Active() bool { return m.active.Load() }

// Add counts for the samples in progress.
func (m *Monitor) Add(s Source, c Counts) {
	s.Prefix = clip(s.Prefix)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, t := range m.tables {
		t.add(s, c)
	}
}

// clip returns the start of a key as a copy, which does not keep its request in memory.
func clip(key string) string { return strings.Clone(key[:min(len(key), maxPrefixBytes)]) }

// Sample counts requests for d, and then adds the open watches.
func (m *Monitor) Sample(ctx context.Context, d time.Duration) *Sample {
	t := &table{sums: map[Source]Counts{}}
	if !m.start(t) {
		return &Sample{Error: fmt.Sprintf("it is taking %d samples already", maxSamples)}
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	if m.stop(t); ctx.Err() != nil {
		return &Sample{Error: "its sample was canceled"}
	}
	m.watchMu.Lock()
	watches := slices.Clone(m.watches)
	m.watchMu.Unlock()
	for _, w := range watches {
		t.add(w.source, Counts{Watches: 1})
	}
	rows := append(rowsOf(t.sums), t.merged...)
	for i := range rows {
		rows[i].Prefix = usage.Text(rows[i].Prefix)
	}
	return &Sample{Rows: rows}
}

func (m *Monitor) start(t *table) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.tables) == maxSamples {
		return false
	}
	m.tables = append(m.tables, t)
	m.active.Store(true)
	return true
}

func (m *Monitor) stop(t *table) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tables = slices.DeleteFunc(m.tables, func(other *table) bool { return other == t })
	m.active.Store(len(m.tables) > 0)
}

// table has the counts of one sample. The recent sums are merged on their own first: against
// the total of a long sample, a client that starts late would never look heavy.
type table struct {
	sums   map[Source]Counts // fewer than maxSources
	merged []Row             // at most maxSources
}

func (t *table) add(s Source, c Counts) {
	if t.sums[s] = t.sums[s].plus(c); len(t.sums) < maxSources {
		return
	}
	if t.merged = append(t.merged, Merge(rowsOf(t.sums), MaxRows, byShare)...); len(t.merged) > maxSources {
		t.merged = Merge(t.merged, MaxRows, byShare)
	}
	clear(t.sums)
}

// Watch is an open watch, or another request that waits without a bound. The methods of a nil Watch do nothing.
type Watch struct {
	monitor *Monitor
	source  Source
	index   int // in monitor.watches; guarded by watchMu
}

// Watch registers a watch, which counts as a request too. The caller must close it once.
func (m *Monitor) Watch(s Source) *Watch {
	if m.Active() {
		m.Add(s, Counts{Requests: 1})
	}
	s.Prefix = clip(s.Prefix)
	m.watchMu.Lock()
	defer m.watchMu.Unlock()
	w := &Watch{m, s, len(m.watches)}
	m.watches = append(m.watches, w)
	return w
}

// AddBytes counts bytes of the watch, if a sample is being taken.
func (w *Watch) AddBytes(n int) {
	if w != nil && w.monitor.Active() {
		w.monitor.Add(w.source, Counts{Bytes: int64(n)})
	}
}

// Close ends the registration.
func (w *Watch) Close() {
	if w == nil {
		return
	}
	m := w.monitor
	m.watchMu.Lock()
	defer m.watchMu.Unlock()
	last := len(m.watches) - 1
	m.watches[w.index], m.watches[last].index = m.watches[last], w.index
	m.watches = slices.Delete(m.watches, last, last+1)
}
