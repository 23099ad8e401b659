package replicated

import (
	"errors"
	"io"
)

// Lineage identifies the initial state of the store, to which the raft log is applied: a backup,
// or the data of a surviving member. It is "" if the store started empty.
func (s *Store[H]) Lineage() string { return s.Engine.Head().base().Lineage }

// StartLineage makes the current state the initial state of a new raft log: it sets the lineage
// and resets the raft index to 0, durably. It does nothing if the store already has that lineage.
// It must not run concurrently with a command.
func (s *Store[H]) StartLineage(lineage string) error {
	if s.Lineage() == lineage {
		return nil
	}
	if err := s.dropUncommitted(); err != nil {
		return err
	}
	s.WriteLock.Lock()
	h := s.Engine.Head()
	base := s.machine.Head(&h)
	base.RaftIndex, base.Lineage = 0, lineage
	if s.machine.NewLineage != nil {
		s.machine.NewLineage(&h)
	}
	s.Engine.SetHead(h)
	s.WriteLock.Unlock()
	s.Engine.Flush()
	return s.Engine.Err()
}

// dropUncommitted removes the versions that an interrupted flush has left above the frontier, by
// copying the store without them. Normally the replay of the log overwrites them. A new log would
// not, and they would become visible when the frontier passes them.
func (s *Store[H]) dropUncommitted() error {
	if err := s.Engine.Sync(); err != nil {
		return err
	}
	if !s.Engine.DB().HasVersionsAbove(s.Engine.Head().base().Frontier) {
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
