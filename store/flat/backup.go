package flat

import (
	"fmt"
	"slices"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/replicated"
)

// Export is the keys and leases at one revision, for a backup. It is a store.FlatSource. It blocks neither
// commands nor compactions, and its versions stay on disk until it is closed. It is not safe for
// concurrent use.
type Export struct {
	view   view
	leases []lease
	closed bool
}

// Export pins the present state. The caller must close the result.
func (s *Store) Export() (*Export, error) {
	s.applyMu.Lock() // Restore replaces the keys and the leases in two steps
	defer s.applyMu.Unlock()
	x := new(Export)
	if _, err := s.viewAt(&x.view, 0); err != nil {
		return nil, err
	}
	x.leases = s.leases.all()
	return x, nil
}

// Revision returns the revision that was pinned.
func (x *Export) Revision() int64 { return x.view.head.revision() }

// Empty reports whether there is neither a key nor a lease.
func (x *Export) Empty() bool { return x.view.head.empty() }

// WriteTo adds the leases and then the keys to a backup. It returns store.ErrStopped once stop is closed,
// and store.ErrClosed once the store is closing.
func (x *Export) WriteTo(w *backup.Writer, stop <-chan struct{}) error {
	v := &x.view
	slices.SortFunc(x.leases, compareLeases)
	for _, l := range x.leases {
		if err := w.AddLease(&backup.Lease{ID: l.id, TTL: l.ttl, Left: l.left(v.head.clock)}); err != nil {
			return err
		}
	}
	return v.store.base.FailIfDamaged(v.walk(v.head.Frontier, stop, func(e *entry) error {
		return w.AddFlatKey(&backup.FlatKey{
			Key: e.key, Value: e.value, CreateRevision: e.create, ModRevision: e.mod, Version: e.version, Lease: e.lease,
		})
	}))
}

// Close releases the revision. It may be called more than once.
func (x *Export) Close() {
	if !x.closed {
		x.closed = true
		x.view.Release()
	}
}

// Loader creates a store from the leases and keys of a backup. It is not safe for concurrent use.
type Loader struct {
	loader  *replicated.Loader
	limits  limits
	head    head
	digest  replicated.Digest
	leases  leaseTable
	lastKey string
	staged  []mvcc.Mutation
}

// NewLoader starts a store in o.Dir, which must not hold one. Its revision is o.FirstIndex, which counts
// as compacted unless it is 1. The caller must call Finish or Abort.
func NewLoader(o store.Options) (*Loader, error) {
	options := baseOptions(o)
	if err := options.Validate(); err != nil {
		return nil, err
	}
	loader, err := replicated.NewUnsortedLoader(options)
	if err != nil {
		return nil, err
	}
	l := &Loader{loader: loader, limits: defaultLimits}
	l.leases.byID, l.head.Frontier = map[int64]*queuedLease{}, options.FirstIndex
	l.head.created()
	return l, nil
}

// AddLease adds a lease. It must come before its keys.
func (l *Loader) AddLease(b *backup.Lease) error {
	if b.ID == 0 || b.TTL < 1 || b.TTL > maxTTL || b.Left < 0 || l.leases.byID[b.ID] != nil {
		return fmt.Errorf("store: load: the lease %x with a TTL of %d is invalid, or is there twice", b.ID, b.TTL)
	}
	l.leases.set(lease{id: b.ID, ttl: b.TTL, deadline: deadline(0, b.Left)})
	return nil
}

// AddKey adds a key. Keys must be ascending.
func (l *Loader) AddKey(k *backup.FlatKey) error {
	switch {
	case len(k.Key) > MaxKeyBytes || len(k.Value) > maxValueBytes:
		return fmt.Errorf("store: load: the v3 key %.200q or its value is too long", k.Key)
	case k.Key <= l.lastKey:
		return fmt.Errorf("store: load: the v3 key %.200q is out of order", k.Key)
	case k.Version < 1 || k.CreateRevision < 1 || k.ModRevision < k.CreateRevision || k.ModRevision > l.head.revision():
		return fmt.Errorf("store: load: the v3 key %.200q has revisions that cannot be at revision %d", k.Key, l.head.Frontier)
	case k.Lease != 0 && l.leases.byID[k.Lease] == nil:
		return fmt.Errorf("store: load: the v3 key %.200q has the unknown lease %x", k.Key, k.Lease)
	}
	stored := recordSpace + k.Key
	e := entry{
		key: stored[len(recordSpace):], create: k.CreateRevision, mod: k.ModRevision, version: k.Version,
		lease: k.Lease, size: len(k.Value), value: k.Value,
	}
	if l.staged = l.limits.appendVersions(l.staged[:0], stored, &e); e.lease != 0 {
		l.staged = append(l.staged, e.indexVersion())
	}
	l.lastKey = e.key
	l.head.keys++
	l.head.live += e.bytes()
	for i := range l.staged {
		l.head.Hash = l.digest.Version(l.head.Hash, &l.staged[i])
		if err := l.loader.Add(l.staged[i]); err != nil {
			return err
		}
	}
	return nil
}

// Finish makes the store durable. lineage names the backup. The Loader is closed even if Finish fails.
func (l *Loader) Finish(lineage string) error {
	h := &l.head
	h.Lineage, h.leases = lineage, l.leases.summary
	h.Hash ^= h.leases.sum
	journal := version(mvcc.JournalKey, 0, asString(l.leases.unflushed))
	return l.loader.Finish([]mvcc.Mutation{journal}, encodeCheckpoint(&checkpoint{Head: *h}))
}

// Abort closes the Loader without creating a store. The caller should remove the directory.
func (l *Loader) Abort() error { return l.loader.Abort() }
