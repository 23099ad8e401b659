package store

import (
	"errors"
	"time"

	"github.com/witan-kv/witan/internal/timeindex"
)

// Times pins the history for a search by time. The caller releases it.
func (s *Store) Times() (timeindex.History, error) {
	v, err := s.historyView()
	if err != nil {
		return timeindex.History{}, err
	}
	h := &v.head
	return timeindex.History{
		First: max(h.Base()+1, h.HistoryStart()), Last: h.Frontier, Whole: h.HistoryStart() <= h.LoadedAt+1, Release: v.Release,
		Read: func(from, to uint64, limit int) (stamps []timeindex.Stamp, failed error) {
			s.filter.slots <- struct{}{}
			defer func() { <-s.filter.slots }()
			err := v.History(from, to, func(index uint64, value string) bool {
				var stamp timeindex.Stamp
				stamp, failed = v.stamp(index, value)
				stamps = append(stamps, stamp)
				return failed == nil && len(stamps) < limit
			})
			return stamps, s.failIfDamaged(errors.Join(err, failed))
		},
	}, nil
}

// stamp returns the time of a stored event. An expiry has no proposer's time, and gets the node's expiration.
func (v *view) stamp(index uint64, value string) (timeindex.Stamp, error) {
	ref, err := decodeEventRef(value)
	if err != nil || ref.action != ActionExpire {
		return timeindex.Stamp{Index: index, Time: ref.time, Continues: ref.continues}, err
	}
	old, _, err := v.record(ref.key, index-1)
	return timeindex.Stamp{Index: index, Time: old.expiration / int64(time.Millisecond), Expiry: true}, err
}
