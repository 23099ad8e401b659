package replicated

import (
	"math"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// The size of the history is not stored. Measuring it reads the keys of the whole database, so that is
// spread: each call of LimitHistory earns the right to read a number of entries.
const (
	burstDivisor = 4 // writes of the limit divided by this are a burst
	burstEntries = 200_000
	// Without a burst the history can still grow by much, because deletes move values into it.
	quietEntries = 5_000
)

// measurement is what LimitHistory or the collector found when it last read the database.
type measurement[H AnyHead] struct {
	db      *mvcc.DB
	head    H     // of the checkpoint
	written int64 // db.Written at that time
	total   int64 // bytes of all entries
	entries int
	calls   int // since then
}

// due counts a call, and reports whether it is time to see if the history of db has outgrown limit.
func (m *measurement[H]) due(db *mvcc.DB, head H, limit int64) bool {
	m.calls++
	written := db.Written() - m.written
	switch {
	case db != m.db:
		return true
	case head == m.head, m.total+written <= limit:
		return false
	case written > limit/burstDivisor:
		return m.calls >= m.entries/burstEntries
	}
	return m.calls >= m.entries/quietEntries
}

// LimitHistory drops the oldest events of the history, so that the rest and the versions that it has
// replaced take at most limit bytes. It returns their number. It is meant to be called a few times a
// second with the same limit, and does nothing until enough has changed. maxIndex is called before a cut,
// and returns the highest index whose event may be dropped.
//
// Unlike Reclaim, it leaves the dropped versions to the usual compactions. No snapshot has them.
func (s *Store[H]) LimitHistory(limit int64, maxIndex func() uint64, stop <-chan struct{}) (dropped int, err error) {
	s.reclaiming <- struct{}{}
	defer func() { <-s.reclaiming }()
	v, _, err := s.Engine.View(math.MaxUint64)
	if err != nil {
		return 0, err
	}
	defer v.Release()
	now := measurement[H]{db: v.DB(), head: s.Engine.Checkpoint().Head, written: v.DB().Written()}
	if !s.measured.due(now.db, now.head, limit) {
		return 0, nil
	}
	garbage, err := v.Garbage(s.Engine.Head().base().Base(), s.Interrupted(stop))
	if err != nil {
		return 0, err
	}
	now.total, now.entries = garbage.Total, garbage.Entries
	if cut := garbage.Cut(limit); cut > 0 {
		dropped, err = s.dropHistory(min(cut, maxIndex()))
		now.head = *new(H) // the cut may be incomplete, so measure again
	}
	s.measured = now
	return dropped, err
}
