package replicated

import (
	"fmt"
	"math"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// TrimHistory advances h.Oldest until at most keep events remain; keep must be positive. v is a view
// at the published frontier, and staged holds the unpublished mutations. The caller holds WriteLock. A
// later flush deletes the events from disk.
func (s *Store[H]) TrimHistory(v *mvcc.View, h *mvcc.Bounds, keep int, staged []mvcc.Mutation) error {
	for h.Events > keep {
		next, err := s.nextEvent(v, h, staged)
		if err != nil {
			return err
		}
		h.Start, h.Oldest, h.Truncated = 0, next, true
		h.Events--
	}
	return nil
}

// ForgetTrim must be called if a head that TrimHistory has changed is not published after all.
func (s *Store[H]) ForgetTrim() { s.upcoming = nil }

// upcomingEvents is how many indexes nextEvent looks up at once.
const upcomingEvents = 1024

// nextEvent returns the index of the second oldest event, which must exist. If the indexes have no
// gaps, as with one group, it needs no read.
func (s *Store[H]) nextEvent(v *mvcc.View, h *mvcc.Bounds, staged []mvcc.Mutation) (uint64, error) {
	stride := uint64(s.opt.Groups)
	if h.Newest-h.Oldest == uint64(h.Events-1)*stride {
		return h.Oldest + stride, nil
	}
	for len(s.upcoming) > 0 && s.upcoming[0] <= h.Oldest {
		s.upcoming = s.upcoming[1:]
	}
	if len(s.upcoming) == 0 {
		if err := s.lookUpEvents(v, h.Oldest+1); err != nil {
			return 0, err
		}
	}
	if len(s.upcoming) > 0 {
		return s.upcoming[0], nil
	}
	for _, m := range staged {
		if index, ok := mvcc.ParseHistoryKey(m.Key); ok && index > h.Oldest {
			return index, nil
		}
	}
	return 0, fmt.Errorf("store: no event after %d: %w", h.Oldest, wire.ErrMalformed)
}

// lookUpEvents reads the indexes of the next published events into s.upcoming.
func (s *Store[H]) lookUpEvents(v *mvcc.View, from uint64) error {
	s.upcoming = s.upcoming[:0]
	return v.History(from, math.MaxUint64, func(index uint64, _ string) bool {
		s.upcoming = append(s.upcoming, index)
		return len(s.upcoming) < upcomingEvents
	})
}
