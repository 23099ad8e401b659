package store

import (
	"fmt"
	"io"
	"time"

	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Backup is the tree of all groups at one index, and the v3 key space if it was included, ready to
// be written as a backup file. It does not block Apply or reads. Its versions stay on disk until it is
// closed. A Backup is not safe for concurrent use.
type Backup struct {
	info   backup.Info
	pagers []*backupPager
	flat   FlatSource                                   // may be nil
	copier func(io.Writer, func(io.Writer) error) error // see CopyWith
}

// FlatSource is the v3 key space with its leases, pinned at one revision.
type FlatSource interface {
	Revision() int64
	// Empty reports whether it has neither keys nor leases.
	Empty() bool
	// WriteTo adds the leases and then the keys. Its errors are those of Backup.WriteTo.
	WriteTo(w *backup.Writer, stop <-chan struct{}) error
	Close()
}

// NewBackup pins the tree of the stores at info.Index, which all of them must have reached. The
// caller must close the Backup. The error has code 401 if that index is no longer kept.
//
// With several groups the index may fall inside a batch. The backup then includes the rest of the
// batch, and its index is raised accordingly.
//
// With info.NoQuorum each store is pinned at its own frontier instead. Without a quorum the groups cannot
// be brought to one index, and the lowest would leave out committed writes.
func NewBackup(stores []*Store, info backup.Info) (*Backup, error) {
	b := &Backup{info: info}
	for _, s := range stores {
		if info.NoQuorum {
			info.Index = s.Frontier()
		}
		v, err := s.viewFrom(info.Index)
		if err != nil {
			b.Close()
			return nil, s.unreadable(err)
		}
		at, err := v.batchEnd(info.Index)
		b.pagers = append(b.pagers, &backupPager{store: s, view: v, at: at, from: treekey.NodesStart, more: true})
		if err != nil {
			b.Close()
			return nil, s.unreadable(err)
		}
		b.info.Index = max(b.info.Index, at)
	}
	return b, nil
}

// Include adds the v3 key space, and closes it when the Backup is closed. It may be called once.
func (b *Backup) Include(flat FlatSource) {
	b.flat, b.info.Revision, b.info.HasFlat = flat, flat.Revision(), !flat.Empty()
}

// CopyWith makes WriteTo call copier, which passes on to w what write writes. write closes the Backup, so
// copier can release the pinned versions while w blocks.
func (b *Backup) CopyWith(copier func(w io.Writer, write func(io.Writer) error) error) {
	b.copier = copier
}

// Info returns the description of the backup, with its final index.
func (b *Backup) Info() backup.Info { return b.info }

// Close releases the pinned versions.
func (b *Backup) Close() {
	for _, p := range b.pagers {
		p.view.Release()
	}
	if b.flat != nil {
		b.flat.Close()
	}
	b.pagers, b.flat = nil, nil
}

// WriteTo writes the backup file. It may be called once, and uses a few megabytes of memory even
// if w is slow. It returns ErrStopped if stop is closed, and ErrClosed if a store is closed. A
// reader recognises the output of a failed call as truncated.
func (b *Backup) WriteTo(w io.Writer, stop <-chan struct{}) error {
	if b.copier == nil {
		return b.writeTo(w, stop)
	}
	return b.copier(w, func(w io.Writer) error {
		defer b.Close()
		return b.writeTo(w, stop)
	})
}

func (b *Backup) writeTo(w io.Writer, stop <-chan struct{}) error {
	out, err := backup.NewWriter(w, b.info)
	if err != nil {
		return err
	}
	if b.flat != nil {
		if err := b.flat.WriteTo(out, stop); err != nil {
			return err
		}
	}
	for {
		first, err := b.lowest(stop)
		if err != nil {
			return fmt.Errorf("store: backup: %w", err)
		}
		if first == nil {
			return out.Finish()
		}
		n, err := first.take()
		if err != nil {
			return fmt.Errorf("store: backup: %w", err)
		}
		if err := out.Add(&n); err != nil {
			return err
		}
	}
}

// WriteSnapshot is like WriteTo, and is called in its place. It writes the form that etcd's clients save.
func (b *Backup) WriteSnapshot(w io.Writer, stop <-chan struct{}) error {
	b.info.Snapshot = true
	return b.WriteTo(w, stop)
}

// lowest returns the pager whose next key is the lowest, or nil after the last node.
func (b *Backup) lowest(stop <-chan struct{}) (*backupPager, error) {
	var first *backupPager
	for _, p := range b.pagers {
		if err := p.fill(stop); err != nil {
			return nil, err
		}
		if len(p.page) > 0 && (first == nil || p.page[0].Key < first.page[0].Key) {
			first = p
		}
	}
	return first, nil
}

// A page ends when it reaches one of these limits.
const (
	pageBytes = 1 << 20
	pageNodes = 4096
)

// backupPager reads the nodes of one store in pages. It keeps no iterator between pages, so a
// slow client does not pin Badger's tables and memory.
type backupPager struct {
	store *Store
	view  view
	at    uint64
	from  string // the first key not yet read
	more  bool   // there may be more keys
	page  []mvcc.Mutation
}

// fill reads the next page if this one is used up.
func (p *backupPager) fill(stop <-chan struct{}) error {
	if len(p.page) > 0 || !p.more {
		return nil
	}
	if err := p.store.interrupted(stop)(); err != nil {
		return err
	}
	p.page = p.page[:0]
	var size int
	p.more = false
	err := p.view.scanVisible(p.from, treekey.NodesEnd, p.at, func(key string, v mvcc.Version) bool {
		p.page = append(p.page, mvcc.Mutation{Key: key, Version: v})
		size += len(key) + len(v.Value)
		p.more = size >= pageBytes || len(p.page) >= pageNodes
		return !p.more
	})
	if p.more {
		p.from = p.page[len(p.page)-1].Key + "\x00"
	}
	return p.store.failIfDamaged(err)
}

// take returns the next node.
func (p *backupPager) take() (backup.Node, error) {
	m := p.page[0]
	p.page = p.page[1:]
	k, ok := parseNodeKey(m.Key)
	if !ok {
		return backup.Node{}, fmt.Errorf("store: read node: %w", wire.ErrMalformed)
	}
	r, err := decodeRecord(m.Value, m.Index)
	if err != nil {
		return backup.Node{}, fmt.Errorf("store: read node: %w", err)
	}
	n := backup.Node{
		Key: k.path, Value: r.value, Dir: r.dir, CreatedIndex: r.created, ModifiedIndex: r.modified,
		HasTTL: r.hasTTL, Expiration: r.expiration,
	}
	if r.hasTTL {
		n.Left = time.Duration(max(r.deadline-p.view.head.clock, 0))
	}
	return n, nil
}
