package store

import (
	"fmt"
	"testing"
)

// TestQuietKeysSkipTheHistory checks that even the first scan for a quiet key skips nearly all events of
// other keys.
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
		found, scanned, err := scanHistory(s, c.scope, last)
		if err != nil || found != c.want {
			t.Errorf("%v: %d events, %v; want %d", c.scope, found, err, c.want)
		}
		if most := 3 * s.filter.size; scanned > most && c.scope.Key.String() != "/busy/1/below" {
			t.Errorf("%v: looked at %d events of %d, want at most %d", c.scope, scanned, events, most)
		}
	}
	s.filter = newHistoryFilter() // as after a restart: the first scan builds it
	for _, most := range []int{2 * events, 3 * s.filter.size} {
		if found, scanned, err := scanHistory(s, Scope{Key: ParseKey("/quiet/a/b")}, last); found != 1 || scanned > most {
			t.Errorf("%d events, %v; looked at %d, want at most %d", found, err, scanned, most)
		}
	}
}

// scanHistory reads the whole history for a scope, and returns how many events matched and how many
// were examined.
func scanHistory(s *Store, scope Scope, last uint64) (found, scanned int, err error) {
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
		found, scanned, q.From = found+len(l.events), scanned+l.scanned, l.next
	}
	return found, scanned, nil
}
