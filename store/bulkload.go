package store

import (
	"errors"
	"fmt"
	"math"
	"os"

	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// BulkLoader creates a store from the nodes of a backup. The store starts at raft index 0, like
// an empty one. A BulkLoader is not safe for concurrent use.
type BulkLoader struct {
	opt        Options
	lock       *os.File
	writer     *mvcc.BulkWriter
	checkpoint checkpoint
	digest     digest

	// Nodes arrive sorted and go directly into tables. The entries of the expiry queue have another
	// order, so they are collected and written at the end.
	last     string
	expiries []mvcc.Mutation
}

// The sizes of the tables that are loaded, which bound the memory: see mvcc.NewBulkWriter.
const (
	bulkTableBytes    = 8 << 20 // divided among the groups
	minBulkTableBytes = 2 << 20
)

// NewBulkLoader starts a store in o.Dir, which must not hold one. o.FirstIndex becomes the
// frontier; no node may have a higher index, and watchers cannot ask for events up to it. The
// caller must call Finish or Abort.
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

// Add adds a node. Nodes must come in the order in which a backup.Reader returns them.
func (l *BulkLoader) Add(n *backup.Node) error {
	h := &l.checkpoint.head
	k := ParseKey(n.Key)
	key := mvcc.NodeKey(k.path)
	if n.ModifiedIndex > h.Frontier {
		return fmt.Errorf("store: bulk load: %s was changed at %d, after %d", n.Key, n.ModifiedIndex, h.Frontier)
	}
	if key <= l.last {
		return fmt.Errorf("store: bulk load: %s is out of order", n.Key)
	}
	l.last = key
	r := record{
		dir: n.Dir, created: n.CreatedIndex, modified: n.ModifiedIndex,
		hasTTL: n.HasTTL, expiration: n.Expiration, value: n.Value,
	}
	if n.HasTTL {
		r.deadline = min(int64(n.Left), math.MaxInt64-1) // the clock starts at 0
		h.withTTL++
		l.expiries = append(l.expiries, mvcc.Mutation{
			Key:     mvcc.ExpiryKey(r.deadline, k.path),
			Version: mvcc.Version{Index: n.ModifiedIndex, Value: expiryValue},
		})
	}
	m := mvcc.Mutation{Key: key, Version: mvcc.Version{Index: n.ModifiedIndex, Value: r.encode(n.ModifiedIndex)}}
	h.hash = l.digest.version(h.hash, &m)
	return l.writer.Add(m)
}

// Finish makes the store durable and gives it a lineage, which must not be empty. The BulkLoader
// is closed even if Finish fails.
func (l *BulkLoader) Finish(lineage string) error {
	h := &l.checkpoint.head
	h.lineage = lineage
	for i := range l.expiries {
		h.hash = l.digest.version(h.hash, &l.expiries[i])
	}
	h.hash = l.digest.position(h)
	if err := l.writer.Commit(l.expiries, l.checkpoint.encode()); err != nil {
		return errors.Join(err, l.Abort())
	}
	if err := errors.Join(l.writer.Close(), l.lock.Close()); err != nil {
		return fmt.Errorf("store: bulk load: %w", err)
	}
	return writeCurrent(l.opt.Dir, 1)
}

// Abort closes the BulkLoader without creating a store. The caller should remove the directory.
func (l *BulkLoader) Abort() error {
	return errors.Join(l.writer.Close(), l.lock.Close())
}
