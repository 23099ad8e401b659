package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protojson"
)

// deviationsV3 returns the intended differences from etcd 3.7. They are applied in this order.
func deviationsV3() []deviation {
	return []deviation{{
		name: "v3-sort-first", where: "docs/internals/v3-contract.md §2",
		why:    "a sort target without an order sorts before the limit cuts, and RangeStream refuses it; etcd sorts after it has cut",
		before: sortBeforeLimit,
	}, {
		name: "v3-keys-only-lease", where: "docs/internals/v3-contract.md §2",
		why:   "a range with keys_only names the leases, as etcd did up to 3.6",
		after: acceptLeasesOfBareKeys,
	}, {
		name: "v3-duplicates", where: "docs/internals/v3-contract.md §3",
		why:    "a put within any delete of the same transaction is refused; etcd misses open ranges and some inner transactions",
		before: rejectHiddenDuplicate,
	}, {
		name: "v3-error-fields", where: "docs/internals/v3-contract.md §10",
		why:   "a JSON error also has the fields that etcd 3.4 had, which clients read",
		after: dropOldErrorFields,
	}, {
		name: "v3-strict-json", where: "docs/internals/v3-contract.md §10",
		why:   "a body that is not one valid request is refused, in words of witan's own; etcd ignores unknown enum names and what follows the request",
		after: acceptRejectionOfBadJSON,
	}, {
		name: "v3-alpha", where: "docs/internals/v3-contract.md §10",
		why: "/v3alpha is served",
		before: func(x *exchange) bool {
			rest, ok := strings.CutPrefix(x.reqs[left].target, "/v3alpha/")
			if ok {
				x.reqs[left].target = "/v3/" + rest
			}
			return ok
		},
	}, {
		name: "v3-campaign-header", where: "docs/internals/v3-contract.md §1",
		why:   "a leader that campaigns with a new value gets the revision of that change; etcd gives the one before",
		after: raiseCampaignRevision,
	}, {
		name: "v3-lock-again", where: "docs/internals/v3-contract.md §12",
		why:     "a lock with a lease that is in the queue already writes its key again; etcd writes nothing",
		catchUp: rewriteLockKey,
	}, {
		name: "v3-public", where: "docs/auth.md",
		why:   "the members, their status and alarms, and whether auth is enabled are shown without a valid token",
		after: acceptPublicResponse,
	}, {
		name: "v3-caller-first", where: "docs/differences.md",
		why:   "the caller is checked before the request; etcd first refuses a malformed one, and lets everybody make an empty transaction",
		after: acceptEarlyRejection,
	}, {
		name: "v3-lock-codes", where: "docs/internals/v3-contract.md §12",
		why:   "a lock or an election that auth refuses has the code of that refusal; etcd's is Unknown",
		after: acceptCodeOfLock,
	}, {
		name: "v3-long-password", where: "docs/differences.md",
		why:   "a password that bcrypt cannot take is an invalid argument; etcd passes on the library's error",
		after: acceptRejectionOfPassword,
	}}
}

// sortBeforeLimit asks etcd with the order ASCEND where that is implied.
func sortBeforeLimit(x *exchange) (changed bool) {
	messages, _ := decodeRequest(x.reqs[left])
	if len(messages) != 1 {
		return false
	}
	spellOut := func(r *pb.RangeRequest) {
		if r.GetSortTarget() != pb.RangeRequest_KEY && r.SortOrder == pb.RangeRequest_NONE && (r.Limit > 0 || x.reqs[left].path() == pathRangeStream) {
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

// rejectHiddenDuplicate makes etcd reject a transaction that it might apply.
func rejectHiddenDuplicate(x *exchange) bool {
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

var (
	oldError       = regexp.MustCompile(`^\{"error":(".*"),"message":(".*"),"code":(\d+)\}$`)
	oldStreamError = regexp.MustCompile(`^\{"error":\{"grpc_code":\d+,"http_code":\d+,"message":(".*"),"http_status":"[^"]*","code":(\d+)\}\}`)
)

// leaseWithoutValue matches the end of a key that has a lease and no value.
var leaseWithoutValue = regexp.MustCompile(`("version":"\d+"), ?"lease":"-?\d+"`)

// acceptLeasesOfBareKeys drops those leases on both sides, since a transaction may also have other ranges.
func acceptLeasesOfBareKeys(x *exchange) bool {
	count := func(side int) int { return len(leaseWithoutValue.FindAll(x.responses[side].body, -1)) }
	if body := x.reqs[right].body; !strings.Contains(body, "keys_only") && !strings.Contains(body, "keysOnly") || count(right) <= count(left) {
		return false
	}
	for side := range x.responses {
		x.responses[side].body = leaseWithoutValue.ReplaceAll(x.responses[side].body, []byte("$1"))
	}
	return true
}

func dropOldErrorFields(x *exchange) bool {
	if body := &x.responses[right].body; oldStreamError.Match(*body) {
		*body = oldStreamError.ReplaceAll(*body, []byte(`{"error":{"code":$2,"message":$1}}`))
		return true
	}
	m := oldError.FindSubmatch(x.responses[right].body)
	if m == nil || !bytes.Equal(m[1], m[2]) {
		return false
	}
	x.responses[right].body = fmt.Appendf(nil, `{"code":%s,"message":%s}`, m[3], m[2])
	x.responses[left].body = []byte(compact(string(x.responses[left].body)))
	return true
}

func acceptRejectionOfBadJSON(x *exchange) bool {
	r, l, w := x.reqs[right], x.responses[left], x.responses[right]
	method := methodOf(r)
	if method == nil || r.body == "" || w.status != http.StatusBadRequest || !bytes.HasPrefix(w.body, []byte(`{"code":3,`)) || bytes.Equal(l.body, w.body) {
		return false
	}
	err := protojson.Unmarshal([]byte(r.body), newMessage(method.Input()))
	if err == nil || strings.Contains(err.Error(), "unknown field") {
		return false
	}
	x.responses[left] = w
	return true
}

func raiseCampaignRevision(x *exchange) bool {
	m := headerRevision.FindSubmatch(x.responses[left].body)
	if x.reqs[left].path() != "/v3/election/campaign" || m == nil {
		return false
	}
	before, _ := strconv.ParseInt(string(m[1]), 10, 64)
	raised := bytes.Replace(x.responses[left].body, fmt.Appendf(nil, `"revision":"%d"`, before), fmt.Appendf(nil, `"revision":"%d"`, before+1), 1)
	if !bytes.Equal(raised, x.responses[right].body) {
		return false
	}
	x.responses[left].body = raised
	return true
}

// rewriteLockKey returns a put of the unchanged key of a lock, if etcd has granted the lock without a write and
// witan with one.
func rewriteLockKey(x *exchange, present int64) (request, bool) {
	isAt := func(side int, revision int64) bool {
		m := headerRevision.FindSubmatch(x.responses[side].body)
		return m != nil && string(m[1]) == strconv.FormatInt(revision, 10)
	}
	var granted struct {
		Key []byte `json:"key"`
	}
	put := x.reqs[left]
	if put.path() != "/v3/lock/lock" || !isAt(left, present) || !isAt(right, present+1) || json.Unmarshal(x.responses[left].body, &granted) != nil {
		return request{}, false
	}
	put.target, put.body = "/v3/kv/put", encodeMessage(&pb.PutRequest{Key: granted.Key, IgnoreValue: true, IgnoreLease: true})
	return put, true
}
