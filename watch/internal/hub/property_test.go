package hub

import (
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestAgainstModel applies random operations to a hub. It compares each watcher's events with a
// filter over all revisions.
func TestAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &model{fixture: newV3(rapid.SampledFrom([]int{0, 10, 400, 1 << 30}).Draw(t, "tail"))}
		t.Repeat(map[string]func(*rapid.T){
			"publish": m.publish,
			"skip":    func(t *rapid.T) { m.Skip(m.revision(t)[0].rev) },
			"compact": func(t *rapid.T) { m.oldest = max(m.oldest, rapid.Uint64Range(0, m.Last()).Draw(t, "oldest")) },
			"watch":   m.watch,
			"event":   func(t *rapid.T) { m.read(t, m.pick(t), false) },
			"index":   func(t *rapid.T) { m.read(t, m.pick(t), true) },
			"drop":    func(t *rapid.T) { m.pick(t).DropBuffered() },
			"stall": func(t *rapid.T) {
				w := m.pick(t)
				m.read(t, w, false)
				w.DropBuffered()
			},
		})
		for _, w := range m.watchers {
			for m.read(t, w, true) {
				continue
			}
			w.Close()
		}
		if stats := m.Stats(); len(m.registry) != 0 || stats.Polls != 0 || stats.Streams != 0 {
			t.Fatalf("%d watchers are left in the registry, and the hub counts %+v", len(m.registry), stats)
		}
	})
}

type model struct {
	*fixture
	watchers []*modelWatcher
}

type modelWatcher struct {
	*v3Watcher
	next uint64   // the first revision that it has not begun
	rest []change // what it still owes of the revision before
	over bool     // it must begin no other revision
}

var modelKeys = []string{"a", "b", "c", "d", "e"}

// revision records a revision of a few changes, or of about as many as a queue or a page holds.
func (m *model) revision(t *rapid.T) []change {
	pattern := rapid.SliceOfN(rapid.SampledFrom(modelKeys), 1, 3).Draw(t, "keys")
	times := rapid.SampledFrom([]int{1, 1, 1, QueueEvents / 3, QueueEvents / 2}).Draw(t, "times")
	changes := m.record(0, slices.Repeat(pattern, times)...)
	for i := range changes {
		changes[i].value = i // tells the changes of one key apart
	}
	return changes
}

func (m *model) publish(t *rapid.T) {
	var changes []change
	for range rapid.IntRange(1, 4).Draw(t, "revisions") {
		changes = append(changes, m.revision(t)...)
	}
	m.Publish(changes[len(changes)-1].rev, changes...)
}

func (m *model) watch(t *rapid.T) {
	first := rapid.IntRange(0, len(modelKeys)-1).Draw(t, "first key")
	last := rapid.IntRange(first, len(modelKeys)-1).Draw(t, "last key")
	from := rapid.Uint64Range(0, m.Last()+3).Draw(t, "from")
	w, err := m.Watch(keyFilter{start: modelKeys[first], end: modelKeys[last] + "\x00"}, from, rapid.Bool().Draw(t, "stream"))
	if err != nil {
		t.Fatal(err)
	}
	if from == 0 {
		from = m.Last() + 1
	}
	m.watchers = append(m.watchers, &modelWatcher{v3Watcher: w, next: from})
}

func (m *model) pick(t *rapid.T) *modelWatcher {
	if len(m.watchers) == 0 {
		t.Skip("nobody watches")
	}
	return m.watchers[rapid.IntRange(0, len(m.watchers)-1).Draw(t, "watcher")]
}

// read takes one event from w, or all that are left of one revision. It reports whether it got any.
func (m *model) read(t *rapid.T, w *modelWatcher, whole bool) bool {
	due, next := w.rest, w.next
	for ; len(due) == 0 && !w.over && next <= m.Last(); next++ {
		due = w.Filter().of(m.revs[next])
	}
	if at := w.Position(); len(due) > 0 && at >= due[0].rev {
		t.Fatalf("the position %d has passed %v", at, due[0])
	}
	c, ok, err := poll(w.v3Watcher)
	switch {
	case errors.Is(err, compactedError(m.oldest)) && w.next < m.oldest && len(w.rest) == 0:
		w.over = true
		return false
	case len(due) == 0 && !ok && (w.over && errors.Is(err, ErrEnded) || !w.over && err == nil):
		return false
	case len(due) == 0 || !ok:
		t.Fatalf("got %v, %v, %v, with %d events due", c, ok, err, len(due))
	}
	got, n := []change{c}, 1
	if whole {
		got, n = w.AppendRest(got), len(due)
	}
	if !slices.Equal(got, due[:n]) {
		t.Fatalf("got %v, want %v", got, due[:n])
	}
	w.rest, w.next, w.over = due[n:], next, !w.stream
	return true
}
