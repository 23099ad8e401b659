package grpcserver

import "google.golang.org/protobuf/encoding/protowire"

// Field numbers of etcd's TxnRequest and RequestOp.
const (
	txnCompare, txnSuccess, txnFailure = 1, 2, 3
	opRange, opTxn                     = 1, 4
)

// maxTxnDepth is beyond what the services accept.
const maxTxnDepth = protowire.DefaultRecursionLimit

// Txn is what can be told of an encoded TxnRequest without allocating.
type Txn struct {
	Parts  int  // compares and operations
	Writes bool // an operation is not a range, or the message is malformed
}

// ScanTxn looks at all branches of an encoded TxnRequest, and of its inner transactions.
func ScanTxn(b []byte) (t Txn) {
	t.scan(b, 0)
	return t
}

func (t *Txn) scan(b []byte, depth int) {
	t.fields(b, func(list protowire.Number, part []byte) {
		if list < txnCompare || list > txnFailure {
			return
		}
		if t.Parts++; list == txnCompare {
			return
		}
		t.fields(part, func(kind protowire.Number, op []byte) {
			if kind == opTxn && depth < maxTxnDepth {
				t.scan(op, depth+1)
			} else if kind != opRange {
				t.Writes = true
			}
		})
	})
}

// fields calls visit for each field of b that can hold a message.
func (t *Txn) fields(b []byte, visit func(protowire.Number, []byte)) {
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeField(b)
		if n < 0 {
			t.Writes = true
			return
		}
		if kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(b)
			value, _ := protowire.ConsumeBytes(b[tag:])
			visit(number, value)
		}
		b = b[n:]
	}
}
