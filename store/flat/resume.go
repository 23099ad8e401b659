package flat

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/keyrange"
)

// This file takes a query across the revisions that a Trim has dropped. Each change of those has left a
// trace: its key has that or a later mod revision at the compacted revision, or it was deleted then or
// later, which head.deleted covers. A range without such traces had no events.

// resume returns rpctypes.ErrGRPCCompacted unless the query is known to have no events after q.From, up to and
// including the compacted revision. It adds those of q.From itself, in key order and without previous
// values: etcd's clients resume at the revision that they last saw, which often is their own write.
func (p *eventPage) resume(q EventQuery) error {
	if p.head.resumable == 0 || q.From < p.head.resumable {
		return rpctypes.ErrGRPCCompacted
	}
	if err := p.resumeDeletions(q.From); err != nil || q.NoPut {
		return err
	}
	newest, err := p.newestPuts()
	switch {
	case err != nil || newest.revision < q.From:
		return err
	case newest.revision > q.From:
		return rpctypes.ErrGRPCCompacted
	}
	for _, key := range newest.keys {
		var e entry
		if found, err := p.getLoaded(&e, key, uint64(p.head.compacted())); err != nil || !found {
			return cmp.Or(err, lostVersion(key, uint64(q.From)))
		}
		p.events = append(p.events, newEvent(mvccpb.Event_PUT, &e, nil))
	}
	slices.SortFunc(p.events, func(a, b *mvccpb.Event) int { return slices.Compare(a.Kv.Key, b.Kv.Key) })
	return nil
}

// resumeDeletions adds the deletions of the revision from, and fails if there may be others since.
func (p *eventPage) resumeDeletions(from int64) error {
	if p.records.Single() { // a key that has lived throughout needs no cover, which may be coarse
		var e entry
		if found, err := p.get(&e, p.records.Start[len(recordSpace):], uint64(p.head.compacted())); err != nil || found && e.create <= from {
			return err
		}
	}
	list, _ := p.head.deleted.decode()
	for _, d := range list {
		switch {
		case d.revision < from || !d.Overlaps(p.records):
		case d.revision > from || !d.Single():
			return rpctypes.ErrGRPCCompacted
		default:
			p.events = append(p.events, newEvent(mvccpb.Event_DELETE, &entry{key: d.Start[len(recordSpace):], mod: from}, nil))
		}
	}
	return nil
}

// puts is the keys of a range that have its highest mod revision.
type puts struct {
	revision int64
	keys     []string
}

// newestPuts looks at the query's range as of the compacted revision. That costs as much as counting it.
func (p *eventPage) newestPuts() (puts, error) {
	at, cache := p.head.compacted(), &p.store.events.newest
	newest, ok := cache.get(p.records, at)
	if ok {
		return newest, nil
	}
	keys := 0
	err := p.scan(p.records, uint64(at), func(e entry) error {
		if keys++; e.mod > newest.revision {
			newest = puts{e.mod, newest.keys[:0]}
		}
		if e.mod == newest.revision {
			newest.keys = append(newest.keys, strings.Clone(e.key))
		}
		return nil
	})
	if err == nil && keys >= leastRemembered {
		cache.put(p.records, at, newest)
	}
	return newest, err
}

// putsCache remembers newestPuts for large ranges, whose watchers all resume at once after a restart.
// The keys at a revision never change.
type putsCache struct {
	mu      sync.Mutex
	entries map[rangeAt]puts
}

type rangeAt struct {
	records keyrange.Range
	at      int64
}

func (c *putsCache) get(s keyrange.Range, at int64) (puts, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	newest, ok := c.entries[rangeAt{s, at}]
	return newest, ok
}

func (c *putsCache) put(s keyrange.Range, at int64, newest puts) {
	const most = 64
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.entries, func(r rangeAt, _ puts) bool { return r.at < at })
	if c.entries == nil || len(c.entries) >= most {
		c.entries = map[rangeAt]puts{}
	}
	c.entries[rangeAt{s, at}] = newest
}
