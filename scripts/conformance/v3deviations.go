package main

import (
	"bytes"
	"fmt"
	"regexp"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// deviationsV3 returns the intended differences from etcd 3.7. They are applied in this order.
func deviationsV3() []deviation {
	return []deviation{{
		name: "v3-sort-first", where: "docs/internals/v3-contract.md §2",
		why:    "a sort target without an order sorts before the limit cuts; etcd cuts first",
		before: sortBeforeLimit,
	}, {
		name: "v3-duplicates", where: "docs/internals/v3-contract.md §3",
		why:    "a put within any delete of the same transaction is refused; etcd misses open ranges and some inner transactions",
		before: refuseHiddenDuplicate,
	}, {
		name: "v3-error-fields", where: "docs/internals/v3-contract.md §10",
		why:   "a JSON error also has the fields that etcd 3.4 had, which clients read",
		after: dropOldErrorFields,
	}}
}

// sortBeforeLimit asks etcd with the order ASCEND where that is implied.
func sortBeforeLimit(x *exchange) (changed bool) {
	messages, _ := decodeRequest(x.reqs[left])
	if len(messages) != 1 || x.reqs[left].path() == pathRangeStream {
		return false
	}
	spellOut := func(r *pb.RangeRequest) {
		if r.GetSortTarget() != pb.RangeRequest_KEY && r.SortOrder == pb.RangeRequest_NONE && r.Limit > 0 {
			r.SortOrder, changed = pb.RangeRequest_ASCEND, true
		}
	}
	switch m := messages[0].(type) {
	case *pb.RangeRequest:
		spellOut(m)
	case *pb.TxnRequest:
		for _, op := range operations(m) {
			spellOut(op.GetRequestRange())
		}
	}
	if changed {
		x.reqs[left].body = encodeMessage(messages[0])
	}
	return changed
}

// operations returns the operations of both branches, and of all inner transactions.
func operations(txn *pb.TxnRequest) (all []*pb.RequestOp) {
	for _, branch := range [][]*pb.RequestOp{txn.GetSuccess(), txn.GetFailure()} {
		for _, op := range branch {
			all = append(append(all, op), operations(op.GetRequestTxn())...)
		}
	}
	return all
}

// refuseHiddenDuplicate makes etcd refuse a transaction that it might apply.
func refuseHiddenDuplicate(x *exchange) bool {
	if x.reqs[left].path() != pathTxn {
		return false
	}
	messages, _ := decodeRequest(x.reqs[left])
	if len(messages) != 1 || !hidesDuplicate(messages[0].(*pb.TxnRequest)) {
		return false
	}
	// A wrong operation is reported before a duplicate. So etcd gets them all, with a duplicate that it does see.
	txn := messages[0].(*pb.TxnRequest)
	twice := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("twice")}}}
	txn.Failure = append(txn.Failure, twice, twice)
	x.reqs[left].body = encodeMessage(txn)
	return true
}

// hidesDuplicate reports whether one operation puts a key that another of its branch deletes, with a range that is
// open or inside a transaction.
func hidesDuplicate(txn *pb.TxnRequest) bool {
	within := func(op *pb.RequestOp) []*pb.RequestOp { return append(operations(op.GetRequestTxn()), op) }
	for _, branch := range [][]*pb.RequestOp{txn.GetSuccess(), txn.GetFailure()} {
		for i, deleting := range branch {
			if hidesDuplicate(deleting.GetRequestTxn()) {
				return true
			}
			for _, op := range within(deleting) {
				del := op.GetRequestDeleteRange()
				if del == nil || op == deleting && string(del.RangeEnd) != "\x00" {
					continue
				}
				for j, putting := range branch {
					if i != j && putsInto(within(putting), del) {
						return true
					}
				}
			}
		}
	}
	return false
}

func putsInto(ops []*pb.RequestOp, del *pb.DeleteRangeRequest) bool {
	from, to := string(del.Key), string(del.RangeEnd)
	for _, op := range ops {
		if put := op.GetRequestPut(); put != nil {
			if key := string(put.Key); to == "" && key == from || key >= from && (to == "\x00" || key < to) {
				return true
			}
		}
	}
	return false
}

var oldError = regexp.MustCompile(`^\{"error":(".*"),"message":(".*"),"code":(\d+)\}$`)

func dropOldErrorFields(x *exchange) bool {
	m := oldError.FindSubmatch(x.answers[right].body)
	if m == nil || !bytes.Equal(m[1], m[2]) {
		return false
	}
	x.answers[right].body = fmt.Appendf(nil, `{"code":%s,"message":%s}`, m[3], m[2])
	x.answers[left].body = []byte(compact(string(x.answers[left].body)))
	return true
}
