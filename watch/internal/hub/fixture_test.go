package hub

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
)

// The tests use a toy key space: events are values and not pointers, a transaction has many of
// them, and watchers select a range of keys.

// change is a write to one key. Those of one transaction have the same revision.
type change struct {
	rev   uint64
	key   string
	value int // stands for a value of this size
}

// span selects the keys from start up to, but not including, end.
type span struct {
	start, end string
	access     *atomic.Uint32 // nil allows everything
}

var everything = span{start: "", end: "\xff"}

func only(key string) span { return span{start: key, end: key + "\x00"} }

type (
	flatHub     = Hub[change, span]
	flatWatcher = Watcher[change, span]
)

type flatRules struct{}

func (flatRules) Index(c change) uint64          { return c.rev }
func (flatRules) Size(c change) int              { return 1 + c.value }
func (flatRules) Matches(s *span, c change) bool { return s.start <= c.key && c.key < s.end }
func (flatRules) Redact(_ *span, c change) change {
	c.value = 0
	return c
}

func (flatRules) Access(s *span) Access {
	if s.access == nil {
		return Allowed
	}
	return Access(s.access.Load())
}

// list is a Registry that tries every watcher.
type list []*flatWatcher

func (l *list) Add(w *flatWatcher) {
	if slices.Contains(*l, w) {
		panic("a watcher was added twice")
	}
	*l = append(*l, w)
}

func (l *list) Remove(w *flatWatcher) {
	i := slices.Index(*l, w) // Delete panics if w was not added
	*l = slices.Delete(*l, i, i+1)
}

func (l *list) AppendMatching(dst []*flatWatcher, c change) []*flatWatcher {
	for _, w := range *l {
		if (flatRules{}).Matches(w.Filter(), c) {
			dst = append(dst, w)
		}
	}
	return dst
}

// compactedError is the oldest revision that a history still has.
type compactedError uint64

func (e compactedError) Error() string { return fmt.Sprint("compacted up to ", uint64(e)) }

// flat is a hub with its history, which is also its Source.
type flat struct {
	*flatHub
	registry list

	historyMu sync.Mutex
	revs      [][]change // by revision
	oldest    uint64
}

func newFlat(tailBytes int) *flat {
	f := &flat{revs: [][]change{nil}}
	f.flatHub = New(Config[change, span]{Rules: flatRules{}, Registry: &f.registry, Source: f, TailBytes: tailBytes})
	return f
}

func (f *flat) Read(s *span, q Query) (found []change, next uint64, err error) {
	f.historyMu.Lock()
	defer f.historyMu.Unlock()
	if q.From < f.oldest {
		return nil, 0, compactedError(f.oldest)
	}
	for next = q.From; next <= q.To && len(found) < q.Events; next++ {
		found = append(found, s.of(f.revs[next])...)
	}
	return found, next, nil
}

// of returns the changes that s selects.
func (s span) of(changes []change) []change {
	return slices.DeleteFunc(slices.Clone(changes), func(c change) bool { return !flatRules{}.Matches(&s, c) })
}

// record adds a revision to the history that writes values of one size to keys.
func (f *flat) record(value int, keys ...string) []change {
	f.historyMu.Lock()
	defer f.historyMu.Unlock()
	changes := make([]change, len(keys))
	for i, key := range keys {
		changes[i] = change{uint64(len(f.revs)), key, value}
	}
	f.revs = append(f.revs, changes)
	return changes
}

// commit records a revision and publishes it.
func (f *flat) commit(value int, keys ...string) []change {
	changes := f.record(value, keys...)
	f.Publish(changes[0].rev, changes...)
	return changes
}

func (f *flat) mustWatch(t testing.TB, s span, from uint64, stream bool) *flatWatcher {
	t.Helper()
	w, err := f.Watch(s, from, stream)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// numbered returns n different keys, ascending.
func numbered(n int) []string {
	keys := make([]string, n)
	for i := range keys {
		keys[i] = fmt.Sprintf("k%06d", i)
	}
	return keys
}

// wakeFlag is a Waker that remembers its call.
type wakeFlag struct{ atomic.Bool }

func (f *wakeFlag) Wake() { f.Store(true) }

// poll returns w's next event, and catches up as far as that takes.
func poll(w *flatWatcher) (c change, ok bool, err error) {
	for {
		var again wakeFlag
		if c, ok, err = w.Poll(&again); ok || err != nil || !again.Load() {
			return c, ok, err
		}
	}
}

// expect reads one revision after the other from w, and then wants nothing more but the error end.
func expect(t *testing.T, w *flatWatcher, end error, revs ...[]change) {
	t.Helper()
	for _, want := range revs {
		c, ok, err := poll(w)
		if !ok {
			t.Fatalf("no event of revision %d: %v", want[0].rev, err)
		}
		if got := w.AppendRest([]change{c}); !slices.Equal(got, want) {
			t.Fatalf("got %d events from %v on, want %d from %v on", len(got), got[0], len(want), want[0])
		}
	}
	if c, ok, err := poll(w); ok || !errors.Is(err, end) {
		t.Fatalf("at the end: event %v, error %v; want the error %v", c, err, end)
	}
}
