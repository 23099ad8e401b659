package replicated

import (
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/snapshot"
)

// Snapshot is the whole store at one raft index: the current versions, the history, and the old
// versions that the history refers to. It can be written concurrently with commands and reads. Its
// versions stay on disk until it is closed.
type Snapshot struct {
	store   source
	open    *openSnapshots
	bounds  mvcc.Bounds
	raw     []byte // the checkpoint
	journal string

	mu       sync.Mutex // held during WriteTo; taken before openSnapshots.mu
	view     mvcc.View
	released bool
}

// source is a Store of any machine.
type source interface {
	Interrupted(stop <-chan struct{}) func() error
	FailIfDamaged(error) error
}

// openSnapshots are the snapshots that Store.Close must end.
type openSnapshots struct {
	mu   sync.Mutex
	list []*Snapshot
}

// Snapshot flushes the store and returns a snapshot that includes all commands applied before the
// call. The caller must close it.
func (s *Store[H]) Snapshot() (*Snapshot, error) {
	if err := s.Engine.Sync(); err != nil {
		return nil, err
	}
	v, flushed, err := s.Engine.CheckpointView()
	if err != nil {
		return nil, s.FailIfDamaged(err)
	}
	c, err := s.machine.decode(string(flushed.Record))
	if err != nil {
		v.Release()
		return nil, fmt.Errorf("store: snapshot: %w", err)
	}
	bounds := c.Head.base().Bounds
	c.Trimmed = bounds.Oldest
	snap := &Snapshot{store: s, open: &s.snapshots, bounds: bounds, raw: s.machine.Encode(&c), journal: flushed.Journal, view: v}
	s.snapshots.mu.Lock()
	defer s.snapshots.mu.Unlock()
	// Close may already have ended the open snapshots, and would wait for this one.
	if err := s.Interrupted(nil)(); err != nil {
		v.Release()
		return nil, err
	}
	s.snapshots.list = append(s.snapshots.list, snap)
	return snap, nil
}

// Position returns the frontier and the log position of the snapshot.
func (snap *Snapshot) Position() (index, raftIndex uint64) {
	return snap.bounds.Frontier, snap.bounds.RaftIndex
}

// WriteTo writes the snapshot in the format that Restore reads. It returns ErrStopped if stop is
// closed, and ErrClosed if the store or the snapshot is closed.
func (snap *Snapshot) WriteTo(w io.Writer, stop <-chan struct{}) error {
	snap.mu.Lock()
	defer snap.mu.Unlock()
	if snap.released {
		return mvcc.ErrClosed
	}
	out, err := snapshot.NewWriter(w, snap.raw)
	if err != nil {
		return fmt.Errorf("store: write snapshot: %w", err)
	}
	if err := snap.view.Export(snap.bounds, snap.store.Interrupted(stop), out.Add); err != nil {
		return fmt.Errorf("store: write snapshot: %w", snap.store.FailIfDamaged(err))
	}
	if snap.journal != "" {
		err = out.Add(mvcc.Mutation{Key: mvcc.JournalKey, Version: mvcc.Version{Value: snap.journal}})
	}
	if err == nil {
		err = out.Finish()
	}
	if err != nil {
		return fmt.Errorf("store: write snapshot: %w", err)
	}
	return nil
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
	snap.open.mu.Lock()
	defer snap.open.mu.Unlock()
	snap.open.list = slices.DeleteFunc(snap.open.list, func(other *Snapshot) bool { return other == snap })
}

func (o *openSnapshots) closeAll() {
	o.mu.Lock()
	list := slices.Clone(o.list)
	o.mu.Unlock()
	for _, snap := range list {
		snap.Close()
	}
}
