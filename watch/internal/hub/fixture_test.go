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

// keyFilter selects the keys from start up to, but not including, end.
type keyFilter struct {
	start, end string
	access     *atomic.Uint32 // nil allows everything
}

var everything = keyFilter{start: "", end: "\xff"}

func only(key string) keyFilter { return keyFilter{start: key, end: key + "\x00"} }

type (
	v3Hub     = Hub[change, keyFilter]
	v3Watcher = Watcher[change, keyFilter]
)

type v3Rules struct{}

func (v3Rules) Index(c change) uint64               { return c.rev }
func (v3Rules) Size(c change) int                   { return 1 + c.value }
func (v3Rules) Matches(s *keyFilter, c change) bool { return s.start <= c.key && c.key < s.end }
func (v3Rules) Redact(_ *keyFilter, c change) change {
	c.value = 0
	return c
}

func (v3Rules) Access(s *keyFilter) Access {
	if s.access == nil {
		return Allowed
	}
	return Access(s.access.Load())
}

// list is a Registry that tries every watcher.
type list []*v3Watcher

func (l *list) Add(w *v3Watcher) {
	if slices.Contains(*l, w) {
		panic("a watcher was added twice")
	}
	*l = append(*l, w)
}

func (l *list) Remove(w *v3Watcher) {
	i := slices.Index(*l, w) // Delete panics if w was not added
	*l = slices.Delete(*l, i, i+1)
}

func (l *list) AppendMatching(dst []*v3Watcher, c change) []*v3Watcher {
	for _, w := range *l {
		if (v3Rules{}).Matches(w.Filter(), c) {
			dst = append(dst, w)
		}
	}
	return dst
}

// compactedError is the oldest revision that a history still has.
type compactedError uint64

func (e compactedError) Error() string { return fmt.Sprint("compacted up to ", uint64(e)) }

// fixture is a hub with its history, which is also its Source.
type fixture struct {
	*v3Hub
	registry list

	historyMu sync.Mutex
	revs      [][]change // by revision
	oldest    uint64
}

func newV3(tailBytes int) *fixture {
	f := &fixture{revs: [][]change{nil}}
	f.v3Hub = New(Config[change, keyFilter]{Rules: v3Rules{}, Registry: &f.registry, Source: f, TailBytes: tailBytes})
	return f
}

func (f *fixture) Read(s *keyFilter, q Query) (found []change, next uint64, err error) {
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
func (s keyFilter) of(changes []change) []change {
	return slices.DeleteFunc(slices.Clone(changes), func(c change) bool { return !v3Rules{}.Matches(&s, c) })
}

// record adds a revision to the history that writes values of one size to keys.
func (f *fixture) record(value int, keys ...string) []change {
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
func (f *fixture) commit(value int, keys ...string) []change {
	changes := f.record(value, keys...)
	f.Publish(changes[0].rev, changes...)
	return changes
}

func (f *fixture) mustWatch(t testing.TB, s keyFilter, from uint64, stream bool) *v3Watcher {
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
func poll(w *v3Watcher) (c change, ok bool, err error) {
	for {
		var again wakeFlag
		if c, ok, err = w.Poll(&again); ok || err != nil || !again.Load() {
			return c, ok, err
		}
	}
}

// expect reads one revision after the other from w, and then wants nothing more but the error end.
func expect(t *testing.T, w *v3Watcher, end error, revs ...[]change) {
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
