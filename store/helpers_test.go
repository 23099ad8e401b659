package store

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

func openFor(t testing.TB, o Options) *Store {
	t.Helper()
	if o.Dir == "" {
		o.Dir = t.TempDir()
	}
	if o.FlushInterval == 0 {
		o.FlushInterval = time.Hour
	}
	o.Groups, o.FirstIndex = 1, 3
	s, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func mustApply(t testing.TB, s *Store, c Command) Result {
	t.Helper()
	_, raft := s.Position()
	r := s.Apply(raft+1, &c)
	if r.Failure != nil {
		t.Fatal(r.Failure)
	}
	return r
}

func mustClose(t *testing.T, s *Store) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func writeEntry(t testing.TB, s *Store, e badgerguard.Entry) {
	t.Helper()
	batch := s.engine.DB().Guard.NewWriter()
	if err := errors.Join(batch.Add(e), batch.Flush()); err != nil {
		t.Fatal(err)
	}
}

// eventsOnDisk returns the events in the database of a flushed store, including those that have
// left the history but are not deleted yet.
func eventsOnDisk(t testing.TB, s *Store) (events []mvcc.Version) {
	t.Helper()
	v, err := s.currentView()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Release()
	err = v.History(0, math.MaxUint64, func(index uint64, value string) bool {
		events = append(events, mvcc.Version{Index: index, Value: value})
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return events
}
