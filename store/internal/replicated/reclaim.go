package replicated

import (
	"errors"
	"fmt"
	"math"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// ReclaimOptions configures Store.Reclaim.
type ReclaimOptions struct {
	// HistoryBytes is how much the history may keep: its events, and the versions that they have
	// replaced or deleted.
	HistoryBytes int64
	// MaxIndex is the highest index whose event may be dropped.
	MaxIndex uint64
	// Stop ends the work with ErrStopped when it is closed. It may be nil.
	Stop <-chan struct{}
}

// Compacting is worth its cost from a share of garbage in the database. The share is bounded by two
// sizes, so that a user who deletes some megabytes from a large store gets them back.
const (
	garbageDivisor = 128
	leastGarbage   = 64 << 10
	ampleGarbage   = 8 << 20

	leastMemtable = 1 << 20 // size from which flushing Badger's memtable alone is worth it
)

// reclaimState is all that decides what Reclaim can free.
type reclaimState struct {
	frontier, lowest uint64
	sweeping         any // see Machine.Sweeping
	historyBytes     int64
	maxIndex         uint64
}

// Reclaim frees disk space: it drops the oldest events of the history, and removes from the disk the
// versions that nothing needs any more. It returns the number of dropped events, also with an error.
// Reads and commands continue meanwhile. A call reads the whole database, unless nothing has changed
// since the previous one.
//
// The history is local to a replica, so the keys and the running hash stay as they are.
func (s *Store[H]) Reclaim(o ReclaimOptions) (dropped int, err error) {
	s.reclaiming <- struct{}{}
	defer func() { <-s.reclaiming }()
	v, h, err := s.Engine.View(math.MaxUint64)
	if err != nil {
		return 0, err
	}
	defer v.Release()
	dropped, err = s.reclaim(&v, h, &o)
	if errors.Is(err, mvcc.ErrReplaced) { // Restore has written a database without garbage
		return dropped, nil
	}
	return dropped, err
}

func (s *Store[H]) reclaim(v *mvcc.View, h H, o *ReclaimOptions) (dropped int, err error) {
	lowest, err := s.Engine.Discard(v)
	if err != nil {
		return 0, err
	}
	state := reclaimState{frontier: h.base().Frontier, lowest: lowest, historyBytes: o.HistoryBytes, maxIndex: o.MaxIndex}
	if s.machine.Sweeping != nil {
		state.sweeping = s.machine.Sweeping(&h)
	}
	if state == s.reclaimed {
		return 0, nil
	}
	garbage, err := v.Garbage(lowest, s.Interrupted(o.Stop))
	if err != nil {
		return 0, err
	}
	if dropped, err = s.dropHistory(min(garbage.Cut(o.HistoryBytes), o.MaxIndex)); err != nil {
		return 0, err
	}
	if lowest, err = s.Engine.Discard(v); err != nil {
		return dropped, err
	}
	complete := true
	if garbage.Below(lowest) >= min(max(garbage.Total/garbageDivisor, leastGarbage), ampleGarbage) {
		complete, err = s.Engine.Reclaim(v, s.compactionLimits(o.Stop))
	} else {
		err = s.Engine.ReleaseLogs(v, leastMemtable, s.compactionLimits(o.Stop))
	}
	if complete && err == nil {
		s.reclaimed = state
	}
	return dropped, err
}

// dropHistory drops the events up to an index, and returns their number. It may even drop the
// newest event, which can be the removal that is to make room.
func (s *Store[H]) dropHistory(upTo uint64) (dropped int, err error) {
	s.WriteLock.Lock()
	defer s.WriteLock.Unlock()
	v, head := s.Engine.WriterView()
	h := s.machine.Head(&head)
	if upTo = min(upTo, h.Frontier); upTo <= h.Base() {
		return 0, nil
	}
	oldest := upTo + 1
	err = v.History(h.Oldest, h.Frontier, func(index uint64, _ string) bool {
		if index > upTo {
			oldest = index
			return false
		}
		dropped++
		return true
	})
	if err != nil {
		return 0, s.FailIfDamaged(fmt.Errorf("store: drop history: %w", err))
	}
	h.Start, h.Oldest, h.Events, h.Truncated = upTo+1, oldest, h.Events-dropped, true
	if s.machine.HistoryCut != nil {
		s.machine.HistoryCut(&head)
	}
	s.Engine.Publish(nil, head)
	return dropped, nil
}
