package flatwatch

import (
	"errors"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/store/v3kv"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// shareFor is how long a group keeps its shared page.
const shareFor = 2 * time.Second

// history is the hub.Source of the v3 key space.
type history struct{ store *flat.Store }

// page is the events of a range in the revisions from one up to, but without, next.
type page struct {
	events     []event
	from, next uint64
	previous   bool // they have their previous values
	large      bool // its only event stands for a large revision
}

// serves reports whether p has its events in a form that suits f.
func (p *page) serves(f *filter) bool {
	if p.large {
		return f.acceptsLarge && p.previous == f.previous
	}
	return p.previous || !f.previous
}

// isFull reports whether p has reached the size at which the store ends a page.
func (p *page) isFull() bool {
	bytes := 0
	for _, e := range p.events {
		bytes += rules{}.Size(e)
	}
	return p.large || bytes >= hub.PageBytes
}

// sharedPage is a group's last full page. After a burst of large values, or the deletion of their prefix, all watchers
// of a group need the same page at the same moment, and would each hold a copy of their own.
type sharedPage struct {
	mu   sync.Mutex // held while the group's history is read
	page *page
}

// Read implements hub.Source. The result must not be modified.
func (h history) Read(f *filter, q hub.Query) ([]event, uint64, error) {
	if q.InTail && int64(q.From) <= h.store.Compacted() { // the tail has more than the store
		return nil, q.From, nil
	}
	f.hasRead = true
	p, err := h.page(f, q)
	if err != nil {
		return nil, 0, err
	}
	events := p.events
	if !p.large && (f.noPut || f.noDelete) {
		events = slices.DeleteFunc(slices.Clone(events), func(e event) bool { return !f.wantsType(e) })
	}
	return events, p.next, nil
}

// page returns the group's shared page if that serves q, and else reads one.
func (h history) page(f *filter, q hub.Query) (*page, error) {
	shared := &f.group.page
	shared.mu.Lock()
	defer shared.mu.Unlock()
	if p := shared.page; p != nil && p.from == q.From && p.next <= q.To+1 && p.serves(f) {
		return p, nil
	}
	p, err := h.read(f, q)
	// A page from before a compaction may lack the puts that its reader did not want.
	if err == nil && f.group.open.Load() > 1 && p.isFull() && int64(p.from) >= h.store.Compacted() {
		if shared.page == nil {
			time.AfterFunc(shareFor, shared.drop)
		}
		shared.page = p
	}
	return p, err
}

func (s *sharedPage) drop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.page = nil
}

// explain returns an error of the store as a watcher reports it.
func (h history) explain(err error) error {
	if errors.Is(err, rpctypes.ErrGRPCCompacted) {
		return &v3kv.CompactedError{Revision: h.store.Compacted()}
	}
	return err
}

// read reads a page from the store.
func (h history) read(f *filter, q hub.Query) (*page, error) {
	query := flat.EventQuery{From: int64(q.From), To: int64(q.To), PrevKV: f.previous, MaxBytes: q.Bytes}
	query.NoPut = f.noPut
	query.Key, query.RangeEnd = f.group.Request()
	if f.acceptsLarge {
		query.MaxBytes = -q.Bytes
	}
	stored, next, err := h.store.Events(query)
	p := &page{events: make([]event, len(stored)), from: q.From, next: uint64(next), previous: f.previous}
	if large, ok := errors.AsType[*v3kv.RevisionError](err); ok {
		p.events, p.large = []event{{bare: &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: large.Number}}, large: large}}, true
	} else if err != nil {
		return nil, h.explain(err)
	}
	for i, e := range stored {
		if p.events[i] = newEvent(e); f.previous {
			p.events[i].full = e
		}
	}
	return p, nil
}
