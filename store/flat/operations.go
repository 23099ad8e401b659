package flat

import (
	"cmp"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// This file has the operations on keys (docs/internals/v3-contract.md §2). They return a rejection, and
// leave the error of a read in txn.failure.

func (tx *txn) put(r *pb.PutRequest) error {
	if r.Lease != 0 && tx.store.leases.byID[r.Lease] == nil {
		return rpctypes.ErrGRPCLeaseNotFound
	}
	stored := recordKey(r.Key)
	key := stored[len(recordSpace):]
	var old entry
	found, err := tx.get(&old, key, tx.head.Frontier)
	if found && err == nil && r.IgnoreValue {
		err = tx.load(&old, tx.head.Frontier)
	}
	if !tx.check(err) {
		return nil
	}
	if !found && (r.IgnoreValue || r.IgnoreLease) {
		return rpctypes.ErrGRPCKeyNotFound
	}

	revision := int64(tx.revision())
	e := entry{
		key: key, create: cmp.Or(old.create, revision), mod: revision, version: old.version + 1,
		lease: r.Lease, size: len(r.Value), value: asString(r.Value),
	}
	if r.IgnoreValue {
		e.size, e.value = old.size, old.value
	}
	if r.IgnoreLease {
		e.lease = old.lease
	}
	tx.stagePut(stored, &e, &old)
	tx.changes.add(mvccpb.Event_PUT, key)
	tx.next.keys++
	tx.next.live += e.bytes()
	if !found {
		tx.addEvent(mvccpb.Event_PUT, &e, nil)
		return nil
	}
	tx.retire(&old)
	tx.addEvent(mvccpb.Event_PUT, &e, &old)
	return nil
}

// stagePut stages the versions that replace old, which may be zero, by e.
func (tx *txn) stagePut(stored string, e, old *entry) {
	limits := &tx.store.limits
	tx.staged = limits.appendVersions(tx.staged, stored, e)
	for i := limits.pieces(e.size); i < limits.pieces(old.size); i++ {
		tx.staged = append(tx.staged, tombstone(valueKey(e.key, i), tx.revision()))
	}
	if old.lease != 0 && old.lease != e.lease {
		tx.staged = append(tx.staged, tombstone(leaseKey(old.lease, e.key), tx.revision()))
	}
	if e.lease != 0 && (old.lease != e.lease || old.size != e.size) {
		tx.staged = append(tx.staged, e.indexVersion())
	}
}

// retire moves the bytes of a replaced or deleted key to the history.
func (tx *txn) retire(e *entry) {
	tx.next.keys--
	tx.next.live -= e.bytes()
	tx.next.retired += uint64(e.bytes())
}

func (tx *txn) deleteRange(r *pb.DeleteRangeRequest) {
	var d deletion
	whole := recordsOf(r.Key, r.RangeEnd)
	for part, gone := range tx.deleted.split(whole) {
		if gone {
			continue
		}
		tx.check(tx.scanRecords(part, tx.head.Frontier, func(stored string, record mvcc.Version) bool {
			var e entry
			if !tx.check(e.decode(stored[len(recordSpace):], record)) {
				return false
			}
			if e.lease != 0 {
				d.index = push(d.index, leaseKey(e.lease, e.key))
			}
			tx.deleteKey(&d, stored, &e)
			return true
		}))
	}
	tx.deleted = tx.deleted.with(whole)
	tx.trace = append(tx.trace, int64(len(d.records)))
	tx.stageDeletion(&d)
}

// deletion is the keys of mvcc that one operation deletes.
type deletion struct{ records, values, index []string }

// push is append that doubles the capacity also of a long list, which halves the time of a large deletion.
func push(list []string, key string) []string {
	if len(list) == cap(list) {
		list = slices.Grow(list, len(list))
	}
	return append(list, key)
}

// deleteKey adds the record and the value of e to d. It needs only the key and the size, unless the Result
// wants another event.
func (tx *txn) deleteKey(d *deletion, stored string, e *entry) {
	d.records = push(d.records, stored)
	for i := range tx.store.limits.pieces(e.size) {
		d.values = push(d.values, valueKey(e.key, i))
	}
	tx.changes.add(mvccpb.Event_DELETE, e.key)
	tx.retire(e)
	if tx.wantsEvent() {
		tx.addEvent(mvccpb.Event_DELETE, &entry{key: e.key, mod: int64(tx.revision())}, e)
	}
}

func (tx *txn) stageDeletion(d *deletion) {
	for _, keys := range [...][]string{d.records, d.values, d.index} {
		if !slices.IsSorted(keys) {
			slices.Sort(keys)
		}
		if len(keys) >= tx.store.limits.purge {
			tx.purges = append(tx.purges, keys)
			continue
		}
		for _, key := range keys {
			tx.staged = append(tx.staged, tombstone(key, tx.revision()))
		}
	}
}

// txn runs the branch that the compares select (docs/internals/v3-contract.md §3). Of a range it checks
// only the revision.
func (tx *txn) txn(r *pb.TxnRequest) error {
	ops, taken := r.GetSuccess(), int64(1)
	if slices.ContainsFunc(r.GetCompare(), func(c *pb.Compare) bool { return !tx.holds(c) }) {
		ops, taken = r.GetFailure(), 0
	}
	tx.trace = append(tx.trace, taken)
	for _, op := range ops {
		var err error
		switch op := op.Request.(type) {
		case *pb.RequestOp_RequestRange:
			err = tx.head.checkRevision(op.RequestRange.Revision)
		case *pb.RequestOp_RequestPut:
			err = tx.put(op.RequestPut)
		case *pb.RequestOp_RequestDeleteRange:
			tx.deleteRange(op.RequestDeleteRange)
		case *pb.RequestOp_RequestTxn:
			err = tx.txn(op.RequestTxn)
		}
		if err != nil || tx.failure != nil {
			return err
		}
	}
	return nil
}

// checkRevision checks the revision of a range in a transaction. As in etcd, a negative one can be
// compacted here, though it means the present.
func (h *head) checkRevision(revision int64) error {
	switch {
	case revision > h.revision():
		return rpctypes.ErrGRPCFutureRev
	case revision != 0 && revision < h.compacted():
		return rpctypes.ErrGRPCCompacted
	}
	return nil
}

// holds evaluates a compare on the state before the command. Once compares have read much, one sweep decides
// all the others.
func (tx *txn) holds(c *pb.Compare) bool {
	if tx.compared > sweepAfter && known(c) {
		if tx.swept == nil && tx.failure == nil {
			var err error
			tx.swept, err = tx.sweep(tx.request)
			tx.check(err)
		}
		holds, hasKeys := tx.swept[c]
		return holds || !hasKeys && holdsWithoutKeys(c)
	}
	empty, holds := true, true
	tx.check(tx.scan(recordsOf(c.Key, c.RangeEnd), tx.head.Frontier, func(e entry) error {
		if !known(c) { // every key gives the same result
			empty, holds = false, satisfies(&e, c)
			return errStop
		}
		if tx.compared += len(e.key) + kvOverhead; c.Target == pb.Compare_VALUE {
			tx.compared += e.size
			if err := tx.load(&e, tx.head.Frontier); err != nil {
				return err
			}
		}
		if empty, holds = false, satisfies(&e, c); !holds {
			return errStop
		}
		return nil
	}))
	if empty {
		return holdsWithoutKeys(c)
	}
	return holds
}

func holdsWithoutKeys(c *pb.Compare) bool {
	return c.Target != pb.Compare_VALUE && satisfies(&entry{}, c)
}

// satisfies compares one key. As in etcd, an unknown target compares as equal, and an unknown result holds.
func satisfies(e *entry, c *pb.Compare) bool {
	order := 0
	switch c.Target {
	case pb.Compare_VERSION:
		order = cmp.Compare(e.version, operand(c))
	case pb.Compare_CREATE:
		order = cmp.Compare(e.create, operand(c))
	case pb.Compare_MOD:
		order = cmp.Compare(e.mod, operand(c))
	case pb.Compare_LEASE:
		order = cmp.Compare(e.lease, operand(c))
	case pb.Compare_VALUE:
		order = strings.Compare(e.value, asString(c.GetValue()))
	}
	switch c.Result {
	case pb.Compare_EQUAL:
		return order == 0
	case pb.Compare_NOT_EQUAL:
		return order != 0
	case pb.Compare_GREATER:
		return order > 0
	case pb.Compare_LESS:
		return order < 0
	}
	return true
}

// operand returns the number that c compares its target with. It is 0 if c has one for another target.
func operand(c *pb.Compare) int64 {
	switch c.GetTarget() {
	case pb.Compare_VERSION:
		return c.GetVersion()
	case pb.Compare_CREATE:
		return c.GetCreateRevision()
	case pb.Compare_MOD:
		return c.GetModRevision()
	case pb.Compare_LEASE:
		return c.GetLease()
	}
	return 0
}
