package flat

import (
	"time"

	"github.com/witan-kv/witan/internal/timeindex"
)

// Times pins the history for a search by time. The caller releases it.
func (s *Store) Times() (timeindex.History, error) {
	var v view
	if err := s.viewHistory(&v); err != nil {
		return timeindex.History{}, err
	}
	first := v.head.Frontier + 1 - uint64(v.head.Events)
	return timeindex.History{
		First: first, Last: v.head.Frontier, Release: v.Release,
		Whole: first >= v.head.Start, // a compaction keeps the record of its own revision
		Read: func(from, to uint64, limit int) (stamps []timeindex.Stamp, err error) {
			_, err = v.eachRevision(int64(from), int64(to), func(revision int64, r *historyRecord) (bool, error) {
				stamps = append(stamps, timeindex.Stamp{Index: uint64(revision), Time: r.time})
				return len(stamps) < limit, nil
			})
			return stamps, s.base.FailIfDamaged(err)
		},
	}, nil
}

// RevisionAt returns the revision that was current at time t, by the wall clocks of the members that
// proposed the commands. If the history does not reach back to t, the result is below its oldest revision,
// and at most the compacted one or 1.
func (s *Store) RevisionAt(t time.Time) (int64, error) {
	h, err := s.Times()
	if err != nil {
		return 0, err
	}
	defer h.Release()
	revision, err := h.Search(timeindex.Query{At: t, Now: t.AddDate(100, 0, 0)}) // a store has no clock
	return int64(revision), err
}
