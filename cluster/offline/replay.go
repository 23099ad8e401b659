package offline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

// LoadBase loads a base of a continuous backup into temporary stores below c.DataDir, which may be any directory.
// It is the Load of an archive.Reader, and not for use outside this module.
func (c *Config) LoadBase(ctx context.Context, base archive.Name, content io.Reader) (archive.State, error) {
	dir, err := os.MkdirTemp(c.DataDir, ".witan-replay-")
	if err != nil {
		return nil, err
	}
	s := &replayState{dir: dir, clusterID: base.ClusterID}
	s.header, err = archive.ReadBase(content, base, func(described archive.Store, snapshot io.Reader) error {
		st, err := s.open(c, described)
		if err != nil {
			return err
		}
		s.stores = append(s.stores, st)
		if err = st.Restore(snapshot, ctx.Done()); errors.Is(err, store.ErrBadSnapshot) {
			return fmt.Errorf("%w: %w", archive.ErrDamaged, err)
		}
		return err
	})
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// replayStore is a machine that can also tell what an entry changes.
type replayStore interface {
	machine
	Digest() (raftIndex, index, hash uint64)
	replayChanges(raftIndex uint64, entry []byte, prefix string, changed func(archive.Change)) error
}

// replayState implements archive.State.
type replayState struct {
	dir       string
	clusterID uint64
	header    archive.BaseHeader // its users follow the records
	stores    []replayStore      // trees, and then v3
	trees     []*store.Store
	v3        v3Store // may be nil
}

// open creates an empty store.
func (s *replayState) open(c *Config, described archive.Store) (replayStore, error) {
	o := store.Options{
		Dir:   filepath.Join(s.dir, strconv.Itoa(len(s.stores))),
		Group: described.Group, Groups: described.Groups, History: described.History, FirstIndex: described.FirstIndex,
		MemoryBytes: c.MemoryLimit / 2 / int64(max(described.Groups, 1)), Scratch: true, Logger: c.Logger,
	}
	if described.V3 {
		m, err := v3group.Open(o)
		s.v3 = m
		return v3Keys{m}, err
	}
	st, err := store.Open(o)
	s.trees = append(s.trees, st)
	return tree{st}, err
}

func (s *replayState) Apply(r *archive.Record, prefix string, changed func(archive.Change)) (err error) {
	if r.Users != nil {
		s.header.Users = *r.Users
		return nil
	}
	if r.Group >= len(s.stores) {
		return fmt.Errorf("%w: it has an entry of group %d, which the base lacks", archive.ErrDamaged, r.Group)
	}
	st := s.stores[r.Group]
	switch _, applied := st.Position(); {
	case r.RaftIndex < applied:
		return nil
	case r.RaftIndex == applied: // the last entry of the base
	case changed == nil:
		err = st.Replay(r.RaftIndex, r.Entry)
	default:
		err = st.replayChanges(r.RaftIndex, r.Entry, prefix, changed)
	}
	if _, _, hash := st.Digest(); err == nil && hash != r.Hash {
		return fmt.Errorf("%w: after log entry %d of group %d the hash is %016x, but the member had %016x", archive.ErrDamaged, r.RaftIndex, r.Group, hash, r.Hash)
	}
	return err
}

// WriteBackup takes nothing from this machine or this build, because the ids of a restored cluster derive from the bytes.
func (s *replayState) WriteBackup(ctx context.Context, w io.Writer, at time.Time) error {
	users := &s.header.Users
	b, err := pinStores(s.trees, s.v3, backup.Info{
		ClusterID: s.clusterID, Groups: len(s.trees), Time: at.UTC(), Version: fmt.Sprintf("%.64s", s.header.Program),
		Auth: string(users.V2), FlatAuth: string(users.V3), Unified: users.Unified, FoundedWithV3: users.FoundedWithV3,
	})
	if err != nil {
		return err
	}
	defer b.Close()
	return b.WriteTo(w, ctx.Done())
}

func (s *replayState) Position() (index uint64, revision int64) {
	for _, st := range s.trees {
		index = max(index, st.Frontier())
	}
	if s.v3 != nil {
		revision = s.v3.Stats().Revision
	}
	return index, revision
}

func (s *replayState) Close() (err error) {
	for _, st := range s.stores {
		err = errors.Join(err, st.Close())
	}
	return errors.Join(err, os.RemoveAll(s.dir))
}
