package check

import (
	"maps"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Batches checks that the log has all sets of a batch or none, at consecutive indexes of their
// group, and that the checks held right before the first of them.
func (l *Log) Batches(batches []*history.Batch, groups int) []Violation {
	var out []Violation
	for _, b := range batches {
		events := l.eventsOf(b)
		if len(events) == 0 {
			continue // Writes reports it if it was acknowledged
		}
		if len(events) != len(b.Sets) {
			out = append(out, violation("batch", b.Sets, "%d sets left %d events: %v", len(b.Sets), len(events), events))
			continue
		}
		for i, e := range events {
			if e.Index != events[0].Index+uint64(i*groups) {
				out = append(out, violation("batch", b.Sets, "the indexes are not consecutive: %v", events))
				break
			}
		}
		for key, want := range b.Checks {
			if got := l.valueBefore(key, events[0].Index); got != want {
				out = append(out, violation("batch", b.Sets, "done though %s was %q and not %q", key, got, want))
			}
		}
	}
	return out
}

func (l *Log) eventsOf(b *history.Batch) (events []*history.Event) {
	for _, set := range b.Sets {
		events = append(events, l.byValue[set.Value]...)
	}
	return events
}

func (l *Log) valueBefore(key string, index uint64) (value string) {
	for _, e := range l.byKey[key] {
		if e.Index >= index {
			break
		}
		value = e.Value
	}
	return value
}

// LinearizableBatches checks that each directory behaves as one object that batches test and change
// at once. A batch of unknown outcome counts as done if the log has its events. The second result
// is false if the search exceeds limit.
func (l *Log) LinearizableBatches(batches []*history.Batch, limit time.Duration) ([]Violation, bool) {
	dirs := map[string][]porcupine.Operation{}
	for _, b := range batches {
		if b.Outcome == history.OK || b.Refused || len(l.eventsOf(b)) > 0 {
			dirs[b.Dir] = append(dirs[b.Dir], porcupine.Operation{Input: b, Call: int64(b.Call), Return: int64(b.Return)})
		}
	}
	model := porcupine.Model{
		Init:  func() any { return map[string]string{} },
		Step:  func(state, b, _ any) (bool, any) { return batchStep(state.(map[string]string), b.(*history.Batch)) },
		Equal: func(a, b any) bool { return maps.Equal(a.(map[string]string), b.(map[string]string)) },
	}
	var out []Violation
	conclusive := true
	for dir, ops := range dirs {
		switch porcupine.CheckOperationsTimeout(model, ops, limit/time.Duration(len(dirs))) {
		case porcupine.Illegal:
			out = append(out, violation("linearizable", nil, "no order of the %d batches and listings of %s explains their results",
				len(ops), dir))
		case porcupine.Unknown:
			conclusive = false
		case porcupine.Ok:
		}
	}
	return out, conclusive
}

// batchStep reports whether the result of b is possible on these values, and returns the new values.
func batchStep(values map[string]string, b *history.Batch) (bool, map[string]string) {
	for key, want := range b.Checks {
		if values[key] != want {
			return b.Refused, values
		}
	}
	values = maps.Clone(values)
	for _, set := range b.Sets {
		values[set.Key] = set.Value
	}
	return !b.Refused, values
}
