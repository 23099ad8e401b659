package flat

import (
	"cmp"
	"container/heap"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/keyrange"
)

// This file evaluates all compares of a transaction in one pass over their keys. They all look at the state
// before the command, so the results are those of txn.holds, but no key is read twice.

// sweepAfter is the bytes that compares may read one by one. Ordinary transactions stay below it.
const sweepAfter = 1 << 20

// quantity is the target of a key, or the operand of a compare.
type quantity struct {
	number int64
	value  string
}

func (q quantity) compare(other quantity) int {
	return cmp.Or(cmp.Compare(q.number, other.number), strings.Compare(q.value, other.value))
}

// verdict is the state of one compare in a sweep.
type verdict struct {
	*pb.Compare
	operand    quantity
	open       bool // the sweep is in its range, and no key has failed it
	keysBefore int  // that the sweep had visited when it came to the range
}

// verdictHeap has on top the lowest operand, or with a sign of -1 the highest.
type verdictHeap struct {
	list []*verdict
	sign int
}

func (h *verdictHeap) Len() int { return len(h.list) }
func (h *verdictHeap) Less(i, j int) bool {
	return h.sign*h.list[i].operand.compare(h.list[j].operand) < 0
}
func (h *verdictHeap) Swap(i, j int) { h.list[i], h.list[j] = h.list[j], h.list[i] }
func (h *verdictHeap) Push(v any)    { h.list = append(h.list, v.(*verdict)) }
func (h *verdictHeap) Pop() any {
	last := h.list[len(h.list)-1]
	h.list = h.list[:len(h.list)-1]
	return last
}

// targetIndex has the compares of one target by what fails them: a key above, below or equal to the operand.
// Those that are no longer open stay until a key meets them.
type targetIndex struct {
	above, below verdictHeap
	equal        map[quantity][]*verdict
	open         int
}

func (x *targetIndex) add(v *verdict) {
	v.open = true
	x.open++
	if v.Result == pb.Compare_EQUAL || v.Result == pb.Compare_LESS {
		heap.Push(&x.above, v)
	}
	if v.Result == pb.Compare_EQUAL || v.Result == pb.Compare_GREATER {
		heap.Push(&x.below, v)
	}
	if v.Result != pb.Compare_EQUAL {
		x.equal[v.operand] = append(x.equal[v.operand], v)
	}
}

func (x *targetIndex) close(v *verdict) {
	if v.open {
		v.open = false
		x.open--
	}
}

// visit closes the compares that a key with the target q fails.
func (x *targetIndex) visit(q quantity) {
	for _, h := range [...]*verdictHeap{&x.above, &x.below} {
		for h.Len() > 0 && h.sign*h.list[0].operand.compare(q) < 0 {
			x.close(heap.Pop(h).(*verdict))
		}
	}
	for _, v := range x.equal[q] {
		x.close(v)
	}
	delete(x.equal, q)
}

// boundary is where the range of a compare begins or ends.
type boundary struct {
	key     string
	verdict *verdict
	begins  bool
}

// appendBoundaries appends those of the compares in all branches of r. It leaves out empty ranges, and
// unknown targets and results.
func appendBoundaries(list []boundary, r *pb.TxnRequest) []boundary {
	for _, c := range r.GetCompare() {
		if s := recordsOf(c.Key, c.RangeEnd); !s.Empty() && known(c) {
			v := &verdict{Compare: c, operand: quantity{number: operand(c)}}
			if c.Target == pb.Compare_VALUE {
				v.operand.value = asString(c.GetValue())
			}
			list = append(list, boundary{s.Start, v, true}, boundary{s.End, v, false})
		}
	}
	for _, ops := range branches(r) {
		for _, op := range ops {
			list = appendBoundaries(list, op.GetRequestTxn())
		}
	}
	return list
}

func known(c *pb.Compare) bool {
	return c.Target >= pb.Compare_VERSION && c.Target <= pb.Compare_LEASE && c.Result >= pb.Compare_EQUAL && c.Result <= pb.Compare_NOT_EQUAL
}

// sweep returns whether each compare of r holds. One that is absent is decided as for a range without keys.
func (v *view) sweep(r *pb.TxnRequest) (map[*pb.Compare]bool, error) {
	boundaries := appendBoundaries(nil, r)
	slices.SortFunc(boundaries, func(a, b boundary) int { return strings.Compare(a.key, b.key) })
	var targets [pb.Compare_LEASE + 1]targetIndex
	for i := range targets {
		targets[i] = targetIndex{above: verdictHeap{sign: 1}, below: verdictHeap{sign: -1}, equal: map[quantity][]*verdict{}}
	}
	anyOpen := func() bool { return slices.ContainsFunc(targets[:], func(x targetIndex) bool { return x.open > 0 }) }
	results, keys := map[*pb.Compare]bool{}, 0
	visit := func(e entry) error {
		keys++
		if targets[pb.Compare_VALUE].open > 0 {
			if err := v.load(&e, v.head.Frontier); err != nil {
				return err
			}
		}
		for target, q := range [...]quantity{
			pb.Compare_VERSION: {number: e.version}, pb.Compare_CREATE: {number: e.create}, pb.Compare_MOD: {number: e.mod},
			pb.Compare_VALUE: {value: e.value}, pb.Compare_LEASE: {number: e.lease},
		} {
			if x := &targets[target]; x.open > 0 {
				x.visit(q)
			}
		}
		if !anyOpen() {
			return errStop
		}
		return nil
	}
	for i, b := range boundaries {
		if x := &targets[b.verdict.Target]; b.begins {
			b.verdict.keysBefore = keys
			x.add(b.verdict)
		} else {
			if keys > b.verdict.keysBefore {
				results[b.verdict.Compare] = b.verdict.open
			}
			x.close(b.verdict)
		}
		if anyOpen() && b.key < boundaries[i+1].key { // an open compare has its end still to come
			if err := v.scan(keyrange.Range{Start: b.key, End: boundaries[i+1].key}, v.head.Frontier, visit); err != nil {
				return nil, err
			}
		}
	}
	return results, nil
}
