package store

import (
	"cmp"
	"errors"
	"slices"
	"sort"
	"time"

	"github.com/witan-kv/witan/store/internal/lasting"
	"github.com/witan-kv/witan/store/timeindex"
)

// Times pins the history for a search by time. The caller releases it.
func (s *Store) Times() (timeindex.History, error) {
	v, err := s.historyView()
	if err != nil {
		return timeindex.History{}, err
	}
	return s.times(&v), nil
}

func (s *Store) times(v *view) timeindex.History {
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
	}
}

// PastTimes is Times with the times of the lasting versions before those of the history. It costs milliseconds.
func (s *Store) PastTimes() (timeindex.History, error) {
	var old []timeindex.Stamp
	floor := ^uint64(0)
	v, err := s.withVersions(s.historyView, func(log *lasting.Log, h *head) {
		old, floor = log.Stamps(uint8(ActionExpire)), max(log.Floor(), h.LoadedAt)
	})
	if err != nil {
		return timeindex.History{}, err
	}
	recent := s.times(&v)
	if floor >= recent.First {
		return recent, nil
	}
	all := recent
	if all.First, all.Whole = floor, floor <= max(s.opt.FirstIndex, v.head.LoadedAt); all.Whole {
		all.First++
	}
	slices.SortStableFunc(old, func(a, b timeindex.Stamp) int { return cmp.Compare(a.Index, b.Index) })
	old = slices.CompactFunc(old, func(a, b timeindex.Stamp) bool { return a.Index == b.Index })
	position := func(index uint64) int {
		return sort.Search(len(old), func(i int) bool { return old[i].Index >= min(index, recent.First) })
	}
	all.Read = func(from, to uint64, limit int) ([]timeindex.Stamp, error) {
		first := position(from)
		stamps := old[first:min(max(first, position(to+1)), first+limit)]
		if len(stamps) == limit || to < recent.First {
			return stamps, nil
		}
		more, err := recent.Read(max(from, recent.First), to, limit-len(stamps))
		return slices.Concat(stamps, more), err
	}
	return all, nil
}

// timeOfEvent returns the time of the first event of the history from an index on, or 0 if it cannot tell.
func (v *view) timeOfEvent(from uint64) (unixMilli int64) {
	_ = v.History(max(from, v.head.Oldest), v.head.Frontier, func(_ uint64, value string) bool {
		ref, _ := decodeEventRef(value)
		unixMilli = ref.time
		return false
	})
	return unixMilli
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
