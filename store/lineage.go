package store

import (
	"errors"
	"io"
)

// Lineage identifies the initial state of the tree, to which the raft log is applied: a backup,
// or the data of a surviving member. It is "" if the tree started empty.
func (s *Store) Lineage() string { return s.engine.Head().lineage }

// StartLineage makes the current tree the initial state of a new raft log: it sets the lineage
// and resets the raft index to 0, durably. It does nothing if the store already has that lineage.
// It must not run concurrently with Apply.
func (s *Store) StartLineage(lineage string) error {
	if s.Lineage() == lineage {
		return nil
	}
	if err := s.dropUncommitted(); err != nil {
		return err
	}
	s.applyMu.Lock()
	h := s.engine.Head()
	h.RaftIndex, h.lineage = 0, lineage
	s.engine.SetHead(h)
	s.applyMu.Unlock()
	s.engine.Flush()
	return s.engine.Err()
}

// dropUncommitted removes the versions that an interrupted flush has left above the frontier, by
// copying the store without them. Normally the replay of the log overwrites them. A new log would
// not, and they would become visible when the frontier passes them.
func (s *Store) dropUncommitted() error {
	if err := s.Flush(); err != nil {
		return err
	}
	if !s.engine.DB().HasVersionsAbove(s.Frontier()) {
		return nil
	}
	snap, err := s.Snapshot()
	if err != nil {
		return err
	}
	r, w := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := snap.WriteTo(w, nil)
		w.CloseWithError(err)
		snap.Close()
		written <- err
	}()
	err = s.Restore(r, nil)
	r.CloseWithError(err) // ends the writer if it still writes
	return errors.Join(err, <-written)
}
