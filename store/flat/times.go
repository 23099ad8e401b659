package flat

import "github.com/witan-kv/witan/store/timeindex"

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
