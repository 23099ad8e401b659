package store

import (
	"cmp"
	"math"
	"time"

	"github.com/witan-kv/witan/store/internal/replicated"
)

// ReclaimOptions configures Store.Reclaim.
type ReclaimOptions struct {
	// HistoryBytes is how much the history may keep: its events, and the versions that they have
	// replaced or deleted. The lasting versions may keep as much again.
	HistoryBytes int64
	// MaxIndex is the highest index whose event may be dropped.
	MaxIndex uint64
	// Stop ends the work with ErrStopped when it is closed. It may be nil.
	Stop <-chan struct{}
}

// Reclaim frees disk space: it drops the oldest events of the history, and removes from the disk the
// versions that nothing needs any more. It returns the number of dropped events, also with an error.
// Reads and commands continue meanwhile. A call reads the whole database, unless nothing has changed
// since the previous one.
//
// The history is local to a replica, so the tree and the running hash stay as they are.
func (s *Store) Reclaim(o ReclaimOptions) (dropped int, err error) {
	s.shrinkVersions(o.HistoryBytes)
	return s.base.Reclaim(replicated.ReclaimOptions(o))
}

// Defragment is like Reclaim, but keeps the whole history. It first waits for the sweep of the directories that
// were removed before the call, because their keys become garbage only then.
func (s *Store) Defragment(stop <-chan struct{}) error {
	frontier := s.Frontier()
	interrupted := s.interrupted(stop)
	for {
		if m, ok := s.engine.Head().removals.unswept(); !ok || m.index > frontier {
			break
		}
		if err := cmp.Or(interrupted(), s.Err()); err != nil {
			return err
		}
		time.Sleep(sweepPause)
	}
	_, err := s.base.Reclaim(replicated.ReclaimOptions{HistoryBytes: math.MaxInt64, Stop: stop})
	return err
}

// Sizes returns the bytes of the current keys and of the history, before compression. They are measured in the
// background: less often in a large store, and only once in a store below 32 MiB.
func (s *Store) Sizes() (live, history int64) {
	sizes := s.base.Sizes()
	return sizes.Live, sizes.History
}

// LimitHistory drops the oldest events of the history if it holds more than limit bytes, counted as
// ReclaimOptions.HistoryBytes, and returns their number. Call it a few times a second. maxIndex
// returns ReclaimOptions.MaxIndex, and stop is ReclaimOptions.Stop.
func (s *Store) LimitHistory(limit int64, maxIndex func() uint64, stop <-chan struct{}) (dropped int, err error) {
	return s.base.LimitHistory(limit, maxIndex, stop)
}

// RemoveUnfinished deletes what an interrupted Restore has left of a new database in the closed store
// in dir. Open does that too, but needs free disk space first.
func RemoveUnfinished(dir string) error { return replicated.RemoveUnfinished(dir) }

// CompactionBytes estimates the free disk space that the store's compactions may need for a while.
func (s *Store) CompactionBytes() int64 { return s.base.CompactionBytes() }
