package store

import (
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/snapshot"
)

// BeginsSnapshot reports whether b, the first bytes of a file, contains the start of a snapshot.
// Other headers may precede it.
func BeginsSnapshot(b []byte) bool { return snapshot.ContainsMagic(b) }

// ErrStopped means that the caller has stopped a snapshot, a restore or a backup.
var ErrStopped = errors.New("store: stopped")

// Snapshot is the whole store at one raft index: the tree, the history, and the old versions that
// the history refers to. It can be written concurrently with Apply and reads. Its versions stay
// on disk until it is closed.
type Snapshot struct {
	store *Store
	head  head
	raw   []byte // the checkpoint

	mu       sync.Mutex // held during WriteTo; taken before Store.mu
	view     mvcc.View
	released bool
}

// Snapshot flushes the store and returns a snapshot that includes all commands applied before the
// call. The caller must close it.
func (s *Store) Snapshot() (*Snapshot, error) {
	if err := s.Flush(); err != nil {
		return nil, err
	}
	v, flushed, err := s.engine.CheckpointView()
	if err != nil {
		return nil, err
	}
	c, err := decodeCheckpoint(string(flushed.Record))
	if err != nil {
		v.Release()
		return nil, fmt.Errorf("store: snapshot: %w", err)
	}
	c.trimmed = c.head.Oldest
	snap := &Snapshot{store: s, head: c.head, raw: c.encode(), view: v}
	s.mu.Lock()
	defer s.mu.Unlock()
	// Close may already have ended the open snapshots, and would wait for this one.
	if err := s.interrupted(nil)(); err != nil {
		v.Release()
		return nil, err
	}
	s.snapshots[snap] = struct{}{}
	return snap, nil
}

// Position returns the frontier and the log position of the snapshot.
func (snap *Snapshot) Position() (index, raftIndex uint64) {
	return snap.head.Frontier, snap.head.RaftIndex
}

// WriteTo writes the snapshot in the format that Restore reads. It returns ErrStopped if stop is
// closed, and ErrClosed if the store or the snapshot is closed.
func (snap *Snapshot) WriteTo(w io.Writer, stop <-chan struct{}) error {
	snap.mu.Lock()
	defer snap.mu.Unlock()
	if snap.released {
		return ErrClosed
	}
	out, err := snapshot.NewWriter(w, snap.raw)
	if err != nil {
		return fmt.Errorf("store: write snapshot: %w", err)
	}
	if err := snap.view.Export(snap.head.Bounds, snap.store.interrupted(stop), out.Add); err != nil {
		return fmt.Errorf("store: write snapshot: %w", snap.store.failIfDamaged(err))
	}
	if err := out.Finish(); err != nil {
		return fmt.Errorf("store: write snapshot: %w", err)
	}
	return nil
}

// interrupted returns a function that reports ErrStopped once stop is closed, and ErrClosed once
// the store is closing.
func (s *Store) interrupted(stop <-chan struct{}) func() error {
	return func() error {
		select {
		case <-stop:
			return ErrStopped
		case <-s.closing:
			return ErrClosed
		default:
			return nil
		}
	}
}

// Close waits for a running WriteTo and releases the snapshot. It may be called more than once.
func (snap *Snapshot) Close() {
	snap.mu.Lock()
	defer snap.mu.Unlock()
	if snap.released {
		return
	}
	snap.released = true
	snap.view.Release()
	snap.store.mu.Lock()
	delete(snap.store.snapshots, snap)
	snap.store.mu.Unlock()
}

// closeSnapshots closes all snapshots that are still open.
func (s *Store) closeSnapshots() {
	s.mu.Lock()
	var open []*Snapshot
	for snap := range s.snapshots {
		open = append(open, snap)
	}
	s.mu.Unlock()
	for _, snap := range open {
		snap.Close()
	}
}
