package check

import (
	"fmt"
	"strings"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// ShortWatch is a single watch request and the events that it received.
type ShortWatch struct {
	Watcher   string
	Key       string
	Recursive bool
	From      uint64 // waitIndex, 0 is from now on
	Accepted  uint64 // X-Etcd-Index of the response
	Events    []history.Event
}

// first returns the lowest index that the watch must receive.
func (w *ShortWatch) first() uint64 {
	if w.From == 0 {
		return w.Accepted + 1
	}
	return w.From
}

// sees reports whether the watch must receive e. It assumes that no directory is removed.
func (w *ShortWatch) sees(e *history.Event) bool {
	if e.Index < w.first() {
		return false
	}
	if w.Key == "/" || e.Key == w.Key {
		return w.Key != "/" || w.Recursive
	}
	return w.Recursive && strings.HasPrefix(e.Key, w.Key+"/")
}

// ShortWatches checks that each watch received a prefix of its matching events in the log, without
// gaps, duplicates or other events. It also returns the number of events compared.
func (l *Log) ShortWatches(all []ShortWatch) ([]Violation, int) {
	var out []Violation
	compared := 0
	for i := range all {
		w := &all[i]
		same, wrong := l.shortWatch(w)
		compared += same
		if wrong != "" {
			out = append(out, violation("short-watch", nil, "%s of %s from %d: %s", w.Watcher, w.Key, w.first(), wrong))
		}
	}
	return out, compared
}

// shortWatch returns how many events match the log, and describes the first mismatch. Events beyond
// the end of the log are ignored.
func (l *Log) shortWatch(w *ShortWatch) (same int, wrong string) {
	for i := range l.Events {
		e := &l.Events[i]
		if same == len(w.Events) {
			return same, ""
		}
		if !w.sees(e) {
			continue
		}
		if got := &w.Events[same]; !got.Same(e) {
			return same, fmt.Sprintf("event %d was %s, the log has %s", same, got, e)
		}
		same++
	}
	if same < len(w.Events) && w.Events[same].Index <= l.last() {
		return same, fmt.Sprintf("event %d was %s, which the log does not have", same, &w.Events[same])
	}
	return same, ""
}
