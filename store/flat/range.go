package flat

import (
	"cmp"
	"context"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Range reads keys (docs/internals/v3-contract.md §2). reserve, if not nil, is called before the response
// grows by so many bytes, and its error ends the read.
func (s *Store) Range(ctx context.Context, r *pb.RangeRequest, reserve func(bytes, encoded int) error) (*pb.RangeResponse, error) {
	if err := CheckRange(r); err != nil {
		return nil, err
	}
	rd := reader{view: view{ctx: ctx}, budget: budget{reserve: reserve}}
	at, err := s.viewAt(&rd.view, r.Revision)
	if err != nil {
		return nil, err
	}
	defer rd.Release()
	resp, err := rd.read(r, at, nil)
	if err != nil {
		return nil, s.base.FailIfDamaged(err)
	}
	resp.Header.Revision = rd.head.revision()
	return resp, nil
}

func header(revision int64) *pb.ResponseHeader { return &pb.ResponseHeader{Revision: revision} }

// budget reserves the memory of a response in steps, so that small keys do not cost a call each.
type budget struct {
	reserve func(bytes, encoded int) error
	owed    int // bytes in use that are not reserved yet; negative after some were dropped
	encoded int // the least size of the response so far
}

const (
	reserveStep = 16 << 10
	kvOverhead  = 136 // a KeyValue and the pointer to it
	kvFraming   = 10  // the least that the encoding of a KeyValue adds to its key and value
)

func (b *budget) take(bytes int) error {
	if b.owed += bytes; b.owed < reserveStep {
		return nil
	}
	return b.settle()
}

func (b *budget) settle() error {
	if b.reserve == nil || b.owed <= 0 {
		return nil
	}
	owed := b.owed
	b.owed = 0
	return b.reserve(owed, b.encoded)
}

// reader builds responses from a view.
type reader struct {
	view
	budget budget
}

// selection is the state of one range.
type selection struct {
	*reader
	request *pb.RangeRequest
	resp    *pb.RangeResponse
	room    []mvccpb.KeyValue // allocated together, for the next keys of resp

	at       uint64 // the revision of the part that is being scanned
	complete bool   // further keys are only counted
	counted  bool   // and not even that
	last     string // the record that has completed the response
	sorting  []candidate
	err      error
}

// candidate is a key that waits to be sorted, and a revision at which it can be loaded.
type candidate struct {
	entry
	at uint64
}

// read serves a range at a revision. The keys in written are read at the next one: a transaction has
// changed them before this range. The header of the response is empty.
func (rd *reader) read(r *pb.RangeRequest, at uint64, written rangeSet) (*pb.RangeResponse, error) {
	room := new(struct {
		resp   pb.RangeResponse
		header pb.ResponseHeader
	})
	room.resp.Header = &room.header
	sel := selection{reader: rd, request: r, resp: &room.resp, complete: r.CountOnly}
	whole := recordsOf(r.Key, r.RangeEnd)
	paging := r.Limit > 0 && len(written) == 0 && !r.CountOnly && !keyrange.Sorts(r) && !filters(r)
	var count int64
	if paging && r.Revision > 0 {
		count, sel.counted = rd.store.rests.get(whole, at)
	}
	for part, changed := range written.split(whole) {
		if sel.at = at; changed {
			sel.at++
		}
		if err := sel.scan(part, sel.visit); err != nil {
			return nil, err
		}
	}
	sel.cut()
	for i := range sel.sorting {
		c := &sel.sorting[i]
		rd.budget.owed -= c.held()
		if err := sel.add(&c.entry, c.at); err != nil {
			return nil, err
		}
	}
	resp := sel.resp
	if resp.Count = max(resp.Count, count); paging && resp.Count-r.Limit >= leastRemembered {
		rest := keyrange.Range{Start: recordKey(resp.Kvs[r.Limit-1].Key) + "\x00", End: whole.End}
		rd.store.rests.put(rest, at, resp.Count-r.Limit)
	}
	return resp, rd.budget.settle()
}

func filters(r *pb.RangeRequest) bool {
	return r.MinModRevision != 0 || r.MaxModRevision != 0 || r.MinCreateRevision != 0 || r.MaxCreateRevision != 0
}

func passes(e *entry, r *pb.RangeRequest) bool {
	return e.mod >= r.MinModRevision && (r.MaxModRevision == 0 || e.mod <= r.MaxModRevision) &&
		e.create >= r.MinCreateRevision && (r.MaxCreateRevision == 0 || e.create <= r.MaxCreateRevision)
}

// scan calls each, which leads to visit, for the records in s until the response is complete. It counts the others.
func (sel *selection) scan(s keyrange.Range, each func(stored string, record mvcc.Version) bool) error {
	if !sel.complete {
		if err := sel.scanRecords(s, sel.at, each); err != nil || !sel.complete {
			return cmp.Or(err, sel.err)
		}
		s.Start = sel.last + "\x00"
	}
	if sel.counted {
		return nil
	}
	rest, err := sel.count(s, sel.at)
	sel.resp.Count += rest
	return err
}

// visit takes the next record of the range, and reports whether the scan must go on.
func (sel *selection) visit(stored string, record mvcc.Version) bool {
	sel.resp.Count++
	var e entry
	switch r := sel.request; {
	case sel.fail(e.decode(stored[len(recordSpace):], record)) || !passes(&e, r):
	case keyrange.Sorts(r):
		sel.fail(sel.hold(&e))
	case r.Limit > 0 && int64(len(sel.resp.Kvs)) == r.Limit:
		sel.resp.More, sel.complete, sel.last = true, true, stored
		return false
	default:
		sel.fail(sel.add(&e, sel.at))
	}
	return sel.err == nil
}

func (sel *selection) fail(err error) bool {
	sel.err = err
	return err != nil
}

// add appends a key to the response.
func (sel *selection) add(e *entry, at uint64) error {
	if sel.request.KeysOnly {
		e.value, e.size = "", 0
	}
	sel.budget.encoded += len(e.key) + e.size + kvFraming
	if err := sel.budget.take(len(e.key) + e.size + kvOverhead); err != nil {
		return err
	}
	if err := sel.load(e, at); err != nil {
		return err
	}
	if len(sel.room) == 0 {
		sel.grow()
	}
	sel.resp.Kvs, sel.room = append(sel.resp.Kvs, e.fill(&sel.room[0])), sel.room[1:]
	return nil
}

// grow allocates room for further keys, the more the longer the response is.
func (sel *selection) grow() {
	const least, most = 8, 128
	have := len(sel.resp.Kvs)
	n := min(max(have, least), most)
	if len(sel.request.RangeEnd) == 0 {
		n = 1
	} else if limit := sel.request.Limit; limit > 0 {
		n = int(min(int64(n), limit-int64(have)))
	}
	sel.room, sel.resp.Kvs = make([]mvccpb.KeyValue, n), slices.Grow(sel.resp.Kvs, n)
}

func (c *candidate) held() int { return len(c.key) + len(c.value) + kvOverhead }

// hold keeps a key for sorting. With a limit it keeps at most twice that many.
func (sel *selection) hold(e *entry) error {
	byValue, size := sel.request.SortTarget == pb.RangeRequest_VALUE, len(e.value)
	if byValue {
		size = e.size
	}
	if err := sel.budget.take(len(e.key) + size + kvOverhead); err != nil {
		return err
	}
	if byValue {
		if err := sel.load(e, sel.at); err != nil {
			return err
		}
	}
	sel.sorting = append(sel.sorting, candidate{*e, sel.at})
	if limit := sel.request.Limit; limit > 0 && int64(len(sel.sorting)/2) >= limit {
		sel.cut()
	}
	return nil
}

// cut sorts the candidates, and drops those beyond the limit. Ties are in key order.
func (sel *selection) cut() {
	r := sel.request
	slices.SortFunc(sel.sorting, func(a, b candidate) int {
		order := compareBy(r.SortTarget, &a.entry, &b.entry)
		if r.SortOrder == pb.RangeRequest_DESCEND {
			order = -order
		}
		if order != 0 {
			return order
		}
		return strings.Compare(a.key, b.key)
	})
	if r.Limit <= 0 || int64(len(sel.sorting)) <= r.Limit {
		return
	}
	for i := range sel.sorting[r.Limit:] {
		sel.budget.owed -= sel.sorting[int(r.Limit)+i].held()
	}
	sel.sorting, sel.resp.More = slices.Delete(sel.sorting, int(r.Limit), len(sel.sorting)), true
}

func compareBy(target pb.RangeRequest_SortTarget, a, b *entry) int {
	switch target {
	case pb.RangeRequest_VERSION:
		return cmp.Compare(a.version, b.version)
	case pb.RangeRequest_CREATE:
		return cmp.Compare(a.create, b.create)
	case pb.RangeRequest_MOD:
		return cmp.Compare(a.mod, b.mod)
	case pb.RangeRequest_VALUE:
		return strings.Compare(a.value, b.value)
	}
	return strings.Compare(a.key, b.key)
}
