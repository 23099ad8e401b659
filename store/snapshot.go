package store

import (
	"io"

	"github.com/witan-kv/witan/store/internal/replicated"
	"github.com/witan-kv/witan/store/internal/snapshot"
)

// ErrStopped means that the caller has stopped a snapshot, a restore or a backup.
var ErrStopped = replicated.ErrStopped

// ErrBadSnapshot means that the input of Restore is incomplete, damaged, or from another group.
// The store is unchanged.
var ErrBadSnapshot = snapshot.ErrInvalid

// BeginsSnapshot reports whether b, the first bytes of a file, contains the start of a snapshot.
// Other headers may precede it.
func BeginsSnapshot(b []byte) bool { return snapshot.ContainsMagic(b) }

// Snapshot is the whole store at one raft index: the tree, the history, and the old versions that
// the history refers to. It can be written concurrently with Apply and reads. Its versions stay
// on disk until it is closed.
type Snapshot struct{ base *replicated.Snapshot }

// Snapshot flushes the store and returns a snapshot that includes all commands applied before the
// call. The caller must close it.
func (s *Store) Snapshot() (*Snapshot, error) {
	snap, err := s.base.Snapshot()
	if err != nil {
		return nil, err
	}
	return &Snapshot{snap}, nil
}

// Position returns the frontier and the log position of the snapshot.
func (snap *Snapshot) Position() (index, raftIndex uint64) { return snap.base.Position() }

// WriteTo writes the snapshot in the format that Restore reads. It returns ErrStopped if stop is
// closed, and ErrClosed if the store or the snapshot is closed.
func (snap *Snapshot) WriteTo(w io.Writer, stop <-chan struct{}) error {
	return snap.base.WriteTo(w, stop)
}

// Close waits for a running WriteTo and releases the snapshot. It may be called more than once.
func (snap *Snapshot) Close() { snap.base.Close() }

// Restore durably replaces the content of the store with the snapshot in r. Nothing changes until
// the whole snapshot is verified, and a crash leaves either the old or the new content. Reads in
// progress continue on the old content.
//
// Restore must not run concurrently with Apply. It returns ErrStopped if stop is closed.
func (s *Store) Restore(r io.Reader, stop <-chan struct{}) error { return s.base.Restore(r, stop) }

// CheckSnapshot verifies the snapshot in r, and returns what Applied would after Restore. It changes nothing.
func (s *Store) CheckSnapshot(r io.Reader) (applied uint64, err error) {
	return s.base.CheckSnapshot(r)
}

// Lineage identifies the initial state of the tree, to which the raft log is applied: a backup,
// or the data of a surviving member. It is "" if the tree started empty.
func (s *Store) Lineage() string { return s.engine.Head().Lineage }

// StartLineage makes the current tree the initial state of a new raft log: it sets the lineage
// and resets the raft index to 0, durably. If Options.FirstIndex is above the frontier, it then acts like an
// OpRenumber. It does nothing if the store already has that lineage. It must not run concurrently with Apply.
func (s *Store) StartLineage(lineage string) error { return s.base.StartLineage(lineage) }
