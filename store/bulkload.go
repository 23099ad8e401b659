package store

import (
	"fmt"
	"math"

	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/replicated"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// BulkLoader creates a store from the nodes of a backup. The store starts at raft index 0, like
// an empty one. A BulkLoader is not safe for concurrent use.
type BulkLoader struct {
	loader     *replicated.Loader
	checkpoint checkpoint
	digest     replicated.Digest

	// Nodes arrive sorted and go directly into tables. The entries of the expiry queue have another
	// order, so they are collected and written at the end.
	last     string
	expiries []mvcc.Mutation
}

// NewBulkLoader starts a store in o.Dir, which must not hold one. o.FirstIndex becomes the
// frontier; no node may have a higher index, and watchers cannot ask for events up to it. The
// caller must call Finish or Abort.
func NewBulkLoader(o Options) (*BulkLoader, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	loader, err := replicated.NewLoader(o.base())
	if err != nil {
		return nil, err
	}
	c := checkpoint{Group: o.Group, Groups: o.Groups}
	c.Head.Frontier, c.Head.LoadedAt = o.FirstIndex, o.FirstIndex
	return &BulkLoader{loader: loader, checkpoint: c}, nil
}

// Add adds a node. Nodes must come in the order in which a backup.Reader returns them.
func (l *BulkLoader) Add(n *backup.Node) error {
	h := &l.checkpoint.Head
	k := ParseKey(n.Key)
	key := treekey.Node(k.path)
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
			Key:     treekey.Expiry(r.deadline, k.path),
			Version: mvcc.Version{Index: n.ModifiedIndex, Value: expiryValue},
		})
	}
	m := mvcc.Mutation{Key: key, Version: mvcc.Version{Index: n.ModifiedIndex, Value: r.encode(n.ModifiedIndex)}}
	h.Hash = l.digest.Version(h.Hash, &m)
	return l.loader.Add(m)
}

// Finish makes the store durable and gives it a lineage, which must not be empty. The BulkLoader
// is closed even if Finish fails.
func (l *BulkLoader) Finish(lineage string) error {
	h := &l.checkpoint.Head
	h.Lineage = lineage
	l.digest.Commit(&h.Head, l.expiries, h.clock)
	return l.loader.Finish(l.expiries, encodeCheckpoint(&l.checkpoint))
}

// Abort closes the BulkLoader without creating a store. The caller should remove the directory.
func (l *BulkLoader) Abort() error { return l.loader.Abort() }
