package store

import (
	"fmt"
	"io"
	"time"

	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Backup is the whole tree, over all groups of a cluster, as it was right
// after one index. Apply and reads go on beside it; what it holds is kept on
// the disk until it is closed.
type Backup struct {
	info  backup.Info
	pages []*pager
}

// NewBackup takes hold of the tree that the stores make up at info.Index,
// which none of them is behind. The caller closes it. The error has code 401
// if that tree is no longer kept.
//
// With several groups that index may lie inside of a batch. A backup never holds
// part of one: it takes in the rest of the batch, and its index is raised to cover that.
func NewBackup(stores []*Store, info backup.Info) (*Backup, error) {
	b := &Backup{info: info}
	for _, s := range stores {
		v, err := s.viewFrom(info.Index)
		if err != nil {
			b.Close()
			return nil, s.unreadable(err)
		}
		at, err := v.batchEnd(info.Index)
		b.pages = append(b.pages, &pager{store: s, view: v, at: at, from: mvcc.NodesStart, more: true})
		if err != nil {
			b.Close()
			return nil, s.unreadable(err)
		}
		b.info.Index = max(b.info.Index, at)
	}
	return b, nil
}

// Info says what the backup is of.
func (b *Backup) Info() backup.Info { return b.info }

// Close lets go of the tree.
func (b *Backup) Close() {
	for _, p := range b.pages {
		p.view.Release()
	}
	b.pages = nil
}

// WriteTo writes the backup, once. Some megabytes of memory are used, however
// slow w is. It ends with ErrStopped when stop is closed and with ErrClosed
// when a store is; what was written then is no complete backup and does not
// look like one.
func (b *Backup) WriteTo(w io.Writer, stop <-chan struct{}) error {
	out, err := backup.NewWriter(w, b.info)
	if err != nil {
		return err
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

// lowest returns the pager with the first place of all, nil at the end.
func (b *Backup) lowest(stop <-chan struct{}) (*pager, error) {
	var first *pager
	for _, p := range b.pages {
		if err := p.fill(stop); err != nil {
			return nil, err
		}
		if len(p.page) > 0 && (first == nil || p.page[0].Key < first.page[0].Key) {
			first = p
		}
	}
	return first, nil
}

// pageBytes and pageNodes bound what a pager has in memory.
const (
	pageBytes = 1 << 20
	pageNodes = 4096
)

// pager reads the nodes of one store page by page, so that no iterator, which
// holds tables and memory of Badger's, waits for a slow reader.
type pager struct {
	store *Store
	view  view
	at    uint64
	from  string // the first place not read yet
	more  bool   // there may be such places
	page  []mvcc.Mutation
}

// fill reads the next page if this one is used up.
func (p *pager) fill(stop <-chan struct{}) error {
	if len(p.page) > 0 || !p.more {
		return nil
	}
	if err := p.store.interrupted(stop)(); err != nil {
		return err
	}
	p.page = p.page[:0]
	var size int
	p.more = false
	err := p.view.scanVisible(p.from, mvcc.NodesEnd, p.at, func(key string, v mvcc.Version) bool {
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
func (p *pager) take() (backup.Node, error) {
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
