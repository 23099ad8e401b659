package store

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"
)

const month = 30 * 24 * time.Hour

func openLasting(t *testing.T, dir string, o *LastingOptions) *Store {
	t.Helper()
	s := openFor(t, Options{Dir: dir, History: 1, MemoryBytes: 32 << 20, Lasting: o})
	t.Cleanup(func() { mustClose(t, s) })
	return s
}

// setAll writes the values one after the other, and returns the index of the first.
func setAll(t *testing.T, s *Store, key string, values ...string) uint64 {
	t.Helper()
	for _, value := range values {
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey(key), Value: value, Time: 1})
	}
	return s.Frontier() + 1 - uint64(len(values))
}

func wantPast(t *testing.T, s *Store, key string, index uint64, want string) {
	t.Helper()
	got := "unknown"
	if r, rejected := ReadPast([]*Store{s}, ParseKey(key), false, index, false); rejected == nil {
		got = r.Event.Node.Value
	} else if rejected.Code != CodeEventIndexCleared {
		got = rejected.Error()
	}
	if got != want {
		t.Errorf("%s at %d: got %s, want %s", key, index, got, want)
	}
}

func snapshotBytes(t *testing.T, s *Store) []byte {
	t.Helper()
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	var b bytes.Buffer
	if err := snap.WriteTo(&b, nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestQuietKeyOutlastsItsNeighbours(t *testing.T) {
	const limit = 128 << 10
	set := func(format string, i int) Command {
		return Command{Op: OpSet, Key: ParseKey(fmt.Sprintf(format, i)), Value: strings.Repeat("x", 100)}
	}
	for name, churn := range map[string]func(int) Command{
		"one hot key":   func(int) Command { return set("/app/%d", 0) },
		"many hot keys": func(i int) Command { return set("/app/%d", i%300) },
		"new keys":      func(i int) Command { return set("/app/%d", i) },
		"directories":   func(i int) Command { return set("/%d/k", i) },
		"short-lived": func(i int) Command {
			c := set("/app/%d", i/2)
			c.Op = []Op{OpSet, OpDelete}[i%2]
			return c
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := openLasting(t, "", &LastingOptions{Age: month, Bytes: limit})
			good := setAll(t, s, "/app/db", "good", "typo")
			for i := range 10_000 {
				mustApply(t, s, churn(i))
			}
			later := setAll(t, s, "/app/db", "later", "a", "b")
			wantPast(t, s, "/app/db", good, "good")
			wantPast(t, s, "/app/db", later, "later")
			s.engine.Flush()
			if journal, err := s.engine.DB().Journal(); err != nil || len(journal) > limit {
				t.Errorf("the journal has %d bytes, %v", len(journal), err)
			}
		})
	}
}

func TestVersionsAgeWithoutTheWallClock(t *testing.T) {
	s := openLasting(t, "", &LastingOptions{Age: month})
	first := setAll(t, s, "/k", "first", "second")
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/other"), Time: 1 << 50})
	s.ageVersions(time.Minute)
	s.ageVersions(month - time.Hour)
	wantPast(t, s, "/k", first, "first")

	second := setAll(t, s, "/k", "third", "fourth") - 1
	mustClose(t, s)
	s = openLasting(t, s.opt.Dir, s.opt.Lasting)
	s.ageVersions(25 * time.Hour)
	wantPast(t, s, "/k", first, "unknown")
	wantPast(t, s, "/k", second, "second")
	if s.engine.Flush(); bytes.Contains(snapshotBytes(t, s), []byte("first")) {
		t.Error("an expired version is still stored")
	}
}

func TestTurningVersionsOffDropsASecret(t *testing.T) {
	on := &LastingOptions{Age: month}
	s := openLasting(t, "", on)
	leaked := setAll(t, s, "/k", "hunter2", "a", "b")
	for _, next := range []struct {
		options *LastingOptions
		want    string
	}{{nil, "hunter2"}, {on, "hunter2"}, {&LastingOptions{}, "unknown"}, {on, "unknown"}} {
		mustClose(t, s)
		s = openLasting(t, s.opt.Dir, next.options)
		wantPast(t, s, "/k", leaked, next.want)
		if s.engine.Flush(); bytes.Contains(snapshotBytes(t, s), []byte("hunter2")) != (next.want != "unknown") {
			t.Errorf("with %+v the snapshot disagrees with reads", next.options)
		}
	}
	wantPast(t, s, "/k", setAll(t, s, "/k", "again", "c", "d"), "again")
}

func TestVersionsAreStoredWhenAllowedAndGiveWay(t *testing.T) {
	var durable bool
	s := openLasting(t, "", &LastingOptions{Age: month, Durable: func() bool { return durable }})
	old := setAll(t, s, "/k", "old value")
	for _, durable = range []bool{false, true} {
		if setAll(t, s, "/k", "a", "b"); bytes.Contains(snapshotBytes(t, s), []byte("old value")) != durable {
			t.Errorf("the snapshot must have the version: %t", durable)
		}
	}
	if _, err := s.Reclaim(ReclaimOptions{HistoryBytes: 1}); err != nil || bytes.Contains(snapshotBytes(t, s), []byte("old value")) {
		t.Errorf("the version did not give way: %v", err)
	}
	wantPast(t, s, "/k", old, "unknown")
}

func TestNoPastBelowARenumbering(t *testing.T) {
	s := openLasting(t, "", &LastingOptions{Age: month})
	setAll(t, s, "/k", "a")
	mustApply(t, s, Command{Op: OpRenumber, PrevIndex: 1000})
	setAll(t, s, "/k", "b", "c")
	wantPast(t, s, "/k", 999, "unknown")
	wantPast(t, s, "/k", 1000, "a")
}

func BenchmarkLasting(b *testing.B) {
	for _, keys := range []int{10, 10_000, 1_000_000} {
		for _, age := range []time.Duration{0, month} {
			b.Run(fmt.Sprintf("keys=%d/kept=%t", keys, age > 0), func(b *testing.B) {
				s := openFor(b, Options{FlushInterval: DefaultFlushInterval, Lasting: &LastingOptions{Age: age}})
				defer s.Close()
				c := Command{Op: OpSet, Value: strings.Repeat("x", 256), Time: 1}
				for i := 1; b.Loop(); i++ {
					c.Key = ParseKey(fmt.Sprint("/bench/", i*7919%keys))
					s.Apply(uint64(i), &c)
				}
			})
		}
	}
}
