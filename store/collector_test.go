package store

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// collectedBytes is enough for the collector of one of 16 groups.
const collectedBytes = 4_000_000

func openCollecting(t *testing.T, dir string, history int) *Store {
	t.Helper()
	s, err := Open(Options{Dir: dir, Groups: 16, History: history, Headroom: func() int64 { return 1 << 40 }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { mustClose(t, s) })
	return s
}

func rewriteKey(t *testing.T, s *Store) {
	t.Helper()
	random := rand.NewChaCha8([32]byte{})
	for range 40 {
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/k"), Value: randomValue(random, collectedBytes/40)})
	}
}

// expectFreed closes s.
func expectFreed(t *testing.T, s *Store, want bool) {
	t.Helper()
	mustClose(t, s)
	if left := dataBytes(t, s.opt.Dir); (left < collectedBytes/4) != want {
		t.Errorf("%d bytes are left; want freed = %v", left, want)
	}
}

func TestCollector(t *testing.T) {
	t.Parallel()
	forget := Command{Op: OpForget, Key: ParseKey("/k")}
	for name, run := range map[string]func(*testing.T, *Store){
		"keeps and measures the history": func(t *testing.T, s *Store) {
			if live, history := s.Sizes(); live/100_000 != 1 || history/100_000 != 39 {
				t.Errorf("%d bytes are live, and %d are history", live, history)
			}
			expectFreed(t, s, false)
		},
		"frees beside heartbeats": func(t *testing.T, s *Store) {
			mustApply(t, s, forget)
			for range 15 {
				mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/heartbeat")})
				time.Sleep(time.Second)
			}
			if events, _ := s.HistorySize(); events != 15 {
				t.Errorf("the history has %d of 15 events", events)
			}
			expectFreed(t, s, true)
		},
		"frees after a restart with a shorter history": func(t *testing.T, s *Store) {
			mustClose(t, s)
			s = openCollecting(t, s.opt.Dir, 2)
			time.Sleep(15 * time.Second)
			expectFreed(t, s, true)
		},
		"frees after the last reader": func(t *testing.T, s *Store) {
			v, err := s.historyView()
			if err != nil {
				t.Fatal(err)
			}
			mustApply(t, s, forget)
			time.Sleep(15 * time.Second)
			if _, found, err := v.record(forget.Key, v.head.Oldest); !found {
				t.Errorf("the reader has lost the first value: %v", err)
			}
			v.Release()
			time.Sleep(time.Minute)
			expectFreed(t, s, true)
		},
		"frees what an interrupted Reclaim has left": func(t *testing.T, s *Store) {
			mustApply(t, s, forget)
			dropPointers(t, s)
			time.Sleep(15 * time.Second)
			expectFreed(t, s, true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				s := openCollecting(t, t.TempDir(), 0)
				rewriteKey(t, s)
				time.Sleep(11 * time.Second)
				run(t, s)
			})
		})
	}
}

// dropPointers compacts the tables, but rewrites no value log.
func dropPointers(t *testing.T, s *Store) {
	t.Helper()
	time.Sleep(time.Second) // lets the flusher finish
	v, err := s.currentView()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Release()
	s.engine.Flush() // orders the flusher's writes before ours
	const room = 1 << 30
	if _, err := v.DB().Guard.Rotate(room); err != nil {
		t.Fatal(err)
	}
	limits := badgerguard.Limits{Room: func() int64 { return room }, Interrupted: s.interrupted(nil)}
	if _, err := v.DB().Guard.CompactTables(limits); err != nil {
		t.Fatal(err)
	}
}

func TestDefragmentWaitsForTheSweep(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		var o Options
		o.SetLimits(2, defaultExpired, 1)
		s := openFor(t, o)
		random := rand.NewChaCha8([32]byte{})
		for i := range 40 {
			mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/d/", i)), Value: randomValue(random, collectedBytes/40)})
		}
		mustApply(t, s, Command{Op: OpDelete, Key: ParseKey("/d"), Dir: true, Recursive: true})
		mustApply(t, s, Command{Op: OpForget, Key: ParseKey("/d"), Recursive: true})
		if err := s.Defragment(nil); err != nil {
			t.Error(err)
		}
		expectFreed(t, s, true)
	})
}
