package store

import "github.com/witan-kv/witan/store/internal/replicated"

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

// Reclaim frees disk space: it drops the oldest events of the history, and removes from the disk the
// versions that nothing needs any more. It returns the number of dropped events, also with an error.
// Reads and commands continue meanwhile. A call reads the whole database, unless nothing has changed
// since the previous one.
//
// The history is local to a replica, so the tree and the running hash stay as they are.
func (s *Store) Reclaim(o ReclaimOptions) (dropped int, err error) {
	return s.base.Reclaim(replicated.ReclaimOptions(o))
}

// CompactionBytes estimates the free disk space that the store's compactions may need for a while.
func (s *Store) CompactionBytes() int64 { return s.base.CompactionBytes() }
