package store

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// BulkLoader makes a store whose tree comes from a backup. To the log it is as
// empty as any new store: the first entry is yet to be applied.
type BulkLoader struct {
	opt        Options
	lock       *os.File
	writer     *mvcc.BulkWriter
	checkpoint checkpoint
	digest     digest

	// Nodes come in order, so Badger can write its tables at once where they
	// will stay. The notes of the expiry queue are in no order and wait.
	last     string
	expiries []mvcc.Mutation
}

// The sizes of the tables that are loaded, which bound the memory: see mvcc.NewBulkWriter.
const (
	bulkTableBytes    = 8 << 20 // divided among the groups
	minBulkTableBytes = 2 << 20
)

// NewBulkLoader begins a store in o.Dir, where none is. Its frontier is
// o.FirstIndex, which lies above all indexes of the nodes to come; what
// happened up to there is not known to watchers.
func NewBulkLoader(o Options) (_ *BulkLoader, err error) {
	o.setDefaults()
	if err := o.validate(); err != nil {
		return nil, err
	}
	lock, err := openLock(o.Dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			lock.Close()
		}
	}()
	if seqs, err := listDatabases(o.Dir); err != nil {
		return nil, err
	} else if len(seqs) > 0 {
		return nil, fmt.Errorf("store: %s holds a store already", o.Dir)
	}
	tableBytes := max(int64(bulkTableBytes/o.Groups), minBulkTableBytes)
	writer, err := mvcc.NewBulkWriter(databaseDir(o.Dir, 1), o.dbOptions(), tableBytes)
	if err != nil {
		return nil, err
	}
	c := checkpoint{group: o.Group, groups: o.Groups}
	c.head.Frontier, c.head.LoadedAt = o.FirstIndex, o.FirstIndex
	return &BulkLoader{opt: o, lock: lock, writer: writer, checkpoint: c}, nil
}

// Add puts a node into the store. Nodes come in the order of a backup.
func (s *BulkLoader) Add(n *backup.Node) error {
	h := &s.checkpoint.head
	k := ParseKey(n.Key)
	key := mvcc.NodeKey(k.path)
	if n.ModifiedIndex > h.Frontier {
		return fmt.Errorf("store: seed: %s was changed at %d, after %d", n.Key, n.ModifiedIndex, h.Frontier)
	}
	if key <= s.last {
		return fmt.Errorf("store: seed: %s is not where it belongs", n.Key)
	}
	s.last = key
	r := record{
		dir: n.Dir, created: n.CreatedIndex, modified: n.ModifiedIndex,
		hasTTL: n.HasTTL, expiration: n.Expiration, value: n.Value,
	}
	if n.HasTTL {
		r.deadline = min(int64(n.Left), math.MaxInt64-1) // the clock starts at 0
		h.withTTL++
		s.expiries = append(s.expiries, mvcc.Mutation{Key: mvcc.ExpiryKey(r.deadline, k.path), Version: mvcc.Version{Index: n.ModifiedIndex, Value: expiryValue}})
	}
	m := mvcc.Mutation{Key: key, Version: mvcc.Version{Index: n.ModifiedIndex, Value: r.encode(n.ModifiedIndex)}}
	h.hash = s.digest.version(h.hash, &m)
	return s.writer.Add(m)
}

// Finish completes the store and makes it durable. seed names the backup and
// is not empty. Whatever Finish returns, the Seeder is of no use afterwards.
func (s *BulkLoader) Finish(seed string) error {
	h := &s.checkpoint.head
	h.seed = seed
	for i := range s.expiries {
		h.hash = s.digest.version(h.hash, &s.expiries[i])
	}
	h.hash = s.digest.position(h)
	if err := s.writer.Commit(s.expiries, s.checkpoint.encode()); err != nil {
		return errors.Join(err, s.Abort())
	}
	if err := errors.Join(s.writer.Close(), s.lock.Close()); err != nil {
		return fmt.Errorf("store: seed: %w", err)
	}
	return writeCurrent(s.opt.Dir, 1)
}

// Abort ends without a store. What is in the directory is to be removed.
func (s *BulkLoader) Abort() error {
	return errors.Join(s.writer.Close(), s.lock.Close())
}

// Seed names the copy that the tree began as, "" if it began empty.
func (s *Store) Seed() string { return s.engine.Head().seed }

// Reseed makes the tree as it is the beginning of a new log under the given
// name: everything is kept but the log position, which is 0 again. It returns
// when that is durable, and does nothing if it was done before. It is not
// called together with Apply.
func (s *Store) Reseed(seed string) error {
	if s.Seed() == seed {
		return nil
	}
	if err := s.dropLeftovers(); err != nil {
		return err
	}
	s.applyMu.Lock()
	h := s.engine.Head()
	h.RaftIndex, h.seed = 0, seed
	s.engine.SetHead(h)
	s.applyMu.Unlock()
	s.engine.Flush()
	return s.engine.Err()
}

// dropLeftovers removes versions above the frontier. A commit that a crash cut
// short leaves such, and counts on the log to bring the same ones again; with
// another log they would appear out of nowhere when the frontier passes them.
func (s *Store) dropLeftovers() error {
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
