package services

import (
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi/internal/coalesce"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/refcount"
	"github.com/witan-kv/witan/store/v3kv"
)

// This file lets the requests for equal lists share one read and one encoding.
//
// A request first makes the read that it would make alone, with or without a quorum, but takes only the position from
// it. A shared list serves the request if it was read at that position or later.

// position is how far the member's copy has come in both APIs.
type position struct {
	index    uint64
	revision int64 // 0 if the reader may read no key of v3
}

func (p position) covers(other position) bool {
	return p.index >= other.index && p.revision >= other.revision
}

// position returns where r stands. Its keys of v3 may be newer when they are read.
func (r reading) position(ctx context.Context) (p position, err error) {
	p.index = r.v2.Index
	if r.v3 != nil {
		p.revision, err = r.v3.Walk(ctx, &pb.RangeRequest{Key: []byte(v3Root), Serializable: true}, func(v3kv.Cursor) bool { return false })
	}
	return p, err
}

// positionOf returns the position at which q would be read now.
func positionOf(ctx context.Context, src Source, q Query) (position, error) {
	r, err := open(ctx, src, q)
	if err != nil {
		return position{}, err
	}
	defer r.close()
	return r.position(ctx)
}

// listSpec describes a list, apart from its position.
type listSpec struct {
	query      Query // never with Quorum
	prometheus bool
	partial    bool
	changed    []string // if partial, the services to read
}

// listKey is equal for two specs only if their lists are.
type listKey struct {
	name, tags, changed       string
	rights                    string
	evidence                  evidence
	down, prometheus, partial bool
}

func (spec listSpec) key() listKey {
	const separator = "/" // which no service has in its name
	q := spec.query
	tags, _ := json.Marshal(slices.Sorted(slices.Values(q.Tags))) // strings cannot fail
	return listKey{
		name: q.Name, tags: string(tags), changed: strings.Join(spec.changed, separator),
		rights: q.Rights.canonical(), evidence: q.Rights.evidence,
		down: q.Down, prometheus: spec.prometheus, partial: spec.partial,
	}
}

// list is an encoded listing.
type list struct {
	at    position
	begun time.Time // when its read began

	index uint64
	view  string
	body  []byte // for Prometheus the whole response, and otherwise what follows the index and the view
	err   error  // in place of those three
}

// lists reads and encodes the lists of a Server.
type lists struct {
	source Source
	shared *coalesce.Group[listKey, list]

	// Semaphores. One change wakes all long polls, and processors must remain for other requests. A read first takes
	// the turn of its service, so that the followers of one service, whatever their tags and rights, have only one
	// place in the line for the slots.
	turns refcount.Map[string, chan struct{}]
	slots chan struct{}
}

func newLists(src Source, c Config) *lists {
	return &lists{source: src, shared: coalesce.NewGroup[listKey, list](c.Memory), slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))}
}

// join returns what the requests for a list share. The caller must leave it.
func (all *lists) join(spec listSpec) *coalesce.Topic[listKey, list] {
	return all.shared.Join(spec.key(), func() coalesce.Reader[list] { return listReader{all, spec} })
}

// listReader is the coalesce.Reader of one list.
type listReader struct {
	*lists
	listSpec
}

func (listReader) Close() {}

func (lr listReader) Read(ctx context.Context, m *coalesce.Memory) (list, error) {
	turn := lr.turns.Acquire(lr.query.Name, func() chan struct{} { return make(chan struct{}, 1) })
	defer lr.turns.Release(lr.query.Name)
	for _, semaphore := range []chan struct{}{turn, lr.slots} {
		select {
		case semaphore <- struct{}{}:
			defer func() { <-semaphore }()
		case <-ctx.Done():
			return list{}, ctx.Err()
		}
	}
	// The read works for all requests. If it ended with its own, a line of impatient clients would never get a result.
	ctx = context.WithoutCancel(ctx)
	result := list{begun: time.Now()}
	listing, at, err := lr.collect(ctx, m)
	result.at = at
	switch {
	case errors.Is(err, errTooLarge):
		m.Discard()
		result.err = err
	case err != nil:
		return list{}, err
	case !m.Short():
		result.index, result.view = listing.Index, listing.View
		result.body, result.err = lr.encode(listing)
		m.Keep(result.body)
	}
	return result, nil
}

// collect returns the listing, and a position that none of its services is older than.
func (lr listReader) collect(ctx context.Context, m *coalesce.Memory) (service.Listing, position, error) {
	r, err := open(ctx, lr.source, lr.query)
	if err != nil {
		return service.Listing{}, position{}, err
	}
	defer r.close()
	at, err := r.position(ctx)
	if err != nil {
		return service.Listing{}, position{}, err
	}
	c := collector{query: lr.query, memory: m}
	if lr.partial {
		err = c.collectOnly(ctx, lr.source, lr.changed)
	} else {
		err = c.collect(ctx, r)
	}
	return c.Listing, at, err
}
