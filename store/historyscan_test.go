package store

import (
	"fmt"
	"testing"
)

// A watcher that looks back for a quiet key reads next to nothing of what
// happened to others, once somebody has looked back over the same part.
func TestQuietKeysSkipTheHistory(t *testing.T) {
	const events = 20_000
	s := openFor(t, Options{})
	defer mustClose(t, s)
	var commands []Command
	for i := range events / 4 {
		k := ParseKey(fmt.Sprint("/busy/", i%100))
		commands = append(commands,
			Command{Op: OpSet, Key: k, Value: "v"},
			Command{Op: OpSet, Key: k, Refresh: true},                    // shown to nobody
			Command{Op: OpSet, Key: ParseKey("/quiet/_h/x"), Value: "v"}, // not seen from /quiet
			Command{Op: OpDelete, Key: k})
	}
	commands = append(commands, Command{Op: OpSet, Key: ParseKey("/quiet/a/b"), Value: "v"})
	if _, err := s.ApplyEntry(1, commands, nil); err != nil {
		t.Fatal(err)
	}
	last := s.Frontier()
	for _, c := range []struct {
		scope Scope
		want  int
	}{
		{Scope{Key: ParseKey("/never"), Recursive: true}, 0},
		{Scope{Key: ParseKey("/busy/1/below"), Recursive: true}, 0},
		{Scope{Key: ParseKey("/quiet"), Recursive: false}, 0},
		{Scope{Key: ParseKey("/quiet"), Recursive: true}, 1},
		{Scope{Key: ParseKey("/quiet/a/b"), Recursive: false}, 1},
	} {
		if _, _, err := lookBackOver(s, c.scope, last); err != nil { // which learns
			t.Fatal(err)
		}
		found, traces, err := lookBackOver(s, c.scope, last)
		if err != nil || found != c.want {
			t.Errorf("%v: %d events, %v; want %d", c.scope, found, err, c.want)
		}
		if most := 3 * s.filter.size; traces > most && c.scope.Key.String() != "/busy/1/below" {
			t.Errorf("%v: looked at %d events of %d, want at most %d", c.scope, traces, events, most)
		}
	}
}

// lookBackOver reads the whole history for a scope, and returns how many events
// it found and how many it has looked at.
func lookBackOver(s *Store, scope Scope, last uint64) (found, traces int, err error) {
	v, err := s.viewFromEvent(0)
	if err != nil {
		return 0, 0, err
	}
	defer v.Release()
	for q := (HistoryQuery{To: last, Scope: scope, Events: 10, Bytes: 1 << 20}); q.From <= last; {
		l := s.newHistoryScan(&v, q)
		if err := l.run(); err != nil {
			return 0, 0, err
		}
		found, traces, q.From = found+len(l.events), traces+l.scanned, l.next
	}
	return found, traces, nil
}
