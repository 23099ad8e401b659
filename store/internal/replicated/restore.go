package replicated

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/snapshot"
)

// Restore durably replaces the content of the store with the snapshot in r. Nothing changes until
// the whole snapshot is verified, and a crash leaves either the old or the new content. Reads in
// progress continue on the old content.
//
// Restore must not run concurrently with a command. It returns ErrStopped if stop is closed, and
// snapshot.ErrInvalid for input that is incomplete, damaged, or from another group.
func (s *Store[H]) Restore(r io.Reader, stop <-chan struct{}) error {
	s.restoreMu.Lock()
	defer s.restoreMu.Unlock()
	seq := s.seq + 1
	dir := databaseDir(s.opt.Dir, seq)
	if err := s.importSnapshot(dir, r, s.Interrupted(stop)); err != nil {
		return errors.Join(fmt.Errorf("store: restore: %w", err), os.RemoveAll(dir))
	}
	db, c, err := s.openDatabase(dir, s.opt.dbOptions())
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	if err := s.switchTo(db, c, seq); err != nil {
		return errors.Join(err, db.Destroy())
	}
	return nil
}

// switchTo makes db the current database. The old one is flushed first, because readers may still
// use it, and is removed after the last of them.
func (s *Store[H]) switchTo(db *mvcc.DB, c Checkpoint[H], seq uint64) error {
	return s.Engine.Quiesce(func() error {
		if err := writeCurrent(s.opt.Dir, seq); err != nil {
			return err
		}
		s.seq = seq
		s.use(db, c)
		if err := s.resume(); err != nil {
			s.Engine.Fail(err)
		}
		return nil
	})
}

// importSnapshot creates a database in dir from the snapshot in r. It syncs only at the end.
func (s *Store[H]) importSnapshot(dir string, r io.Reader, interrupted func() error) (err error) {
	in, c, err := s.openOwnSnapshot(r)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	importer, err := mvcc.NewImporter(dir, s.opt.dbOptions())
	if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, importer.Close()); err == nil {
			err = durable.Sync(s.opt.Dir)
		}
	}()
	if err := copyVersions(importer, in, c.Head.base().Frontier, interrupted); err != nil {
		return err
	}
	return importer.Commit(s.machine.Encode(&c))
}

// CheckSnapshot verifies the snapshot in r as Restore does, and returns its raft index. It changes nothing.
func (s *Store[H]) CheckSnapshot(r io.Reader) (raftIndex uint64, err error) {
	in, c, err := s.openOwnSnapshot(r)
	if err != nil {
		return 0, fmt.Errorf("store: snapshot: %w", err)
	}
	for head := c.Head.base(); ; {
		if _, err := in.Next(head.Frontier); errors.Is(err, io.EOF) {
			return head.RaftIndex, nil
		} else if err != nil {
			return 0, fmt.Errorf("store: snapshot: %w", err)
		}
	}
}

// openOwnSnapshot is openSnapshot for a snapshot that must be of this store's group.
func (s *Store[H]) openOwnSnapshot(r io.Reader) (*snapshot.Reader, Checkpoint[H], error) {
	in, c, err := s.openSnapshot(r)
	if err == nil && (c.Group != s.opt.Group || c.Groups != s.opt.Groups) {
		err = fmt.Errorf("it is of group %d of %d: %w", c.Group, c.Groups, snapshot.ErrInvalid)
	}
	return in, c, err
}

// openSnapshot reads the header of a snapshot and decodes its checkpoint.
func (s *Store[H]) openSnapshot(r io.Reader) (*snapshot.Reader, Checkpoint[H], error) {
	in, raw, err := snapshot.NewReader(r)
	if err != nil {
		return nil, Checkpoint[H]{}, err
	}
	c, err := s.machine.decode(raw)
	if err != nil {
		return nil, Checkpoint[H]{}, fmt.Errorf("checkpoint: %w: %w", err, snapshot.ErrInvalid)
	}
	return in, c, nil
}

// checkEvery is the number of records between two checks for an interruption.
const checkEvery = 256

// copyVersions imports all records of a snapshot, and fails if the snapshot is invalid.
func copyVersions(importer *mvcc.Importer, in *snapshot.Reader, frontier uint64, interrupted func() error) error {
	for n := 0; ; n++ {
		if n%checkEvery == 0 {
			if err := interrupted(); err != nil {
				return err
			}
		}
		m, err := in.Next(frontier)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := importer.Add(m); err != nil {
			return err
		}
	}
}
