package flat

import (
	"encoding/binary"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/store/internal/wire"
)

// This file encodes the operations that can be part of a transaction. Each append function writes the
// kind of its operation, and each read function begins after it.

func appendPut(b []byte, r *pb.PutRequest) []byte {
	b = append(b, opPut, flags(r.GetPrevKv(), r.GetIgnoreValue(), r.GetIgnoreLease()))
	return appendBytes(appendInts(b, r.GetLease()), r.GetKey(), r.GetValue())
}

func readPut(in *wire.Reader) *pb.PutRequest {
	r := new(pb.PutRequest)
	readFlags(in, &r.PrevKv, &r.IgnoreValue, &r.IgnoreLease)
	r.Lease, r.Key, r.Value = in.Varint(), readBytes(in), readBytes(in)
	return r
}

func appendDelete(b []byte, r *pb.DeleteRangeRequest) []byte {
	return appendBytes(append(b, opDelete, flags(r.GetPrevKv())), r.GetKey(), r.GetRangeEnd())
}

func readDelete(in *wire.Reader) *pb.DeleteRangeRequest {
	r := new(pb.DeleteRangeRequest)
	readFlags(in, &r.PrevKv)
	r.Key, r.RangeEnd = readBytes(in), readBytes(in)
	return r
}

// appendRange keeps only what can make a transaction fail. The proposer reads the range itself.
func appendRange(b []byte, r *pb.RangeRequest) []byte {
	return appendInts(append(b, opRange), r.GetRevision())
}

// anyKey stands for the key of a range in the log.
var anyKey = []byte{0}

func readRange(in *wire.Reader) *pb.RangeRequest {
	return &pb.RangeRequest{Key: anyKey, Revision: in.Varint()}
}

func appendCompare(b []byte, c *pb.Compare) []byte {
	b = appendInts(b, int64(c.GetResult()), int64(c.GetTarget()), operand(c))
	return appendBytes(b, c.GetKey(), c.GetRangeEnd(), c.GetValue())
}

func readCompare(in *wire.Reader) *pb.Compare {
	c := &pb.Compare{Result: pb.Compare_CompareResult(in.Varint()), Target: pb.Compare_CompareTarget(in.Varint())}
	n := in.Varint()
	c.Key, c.RangeEnd = readBytes(in), readBytes(in)
	switch value := readBytes(in); c.Target {
	case pb.Compare_VERSION:
		c.TargetUnion = &pb.Compare_Version{Version: n}
	case pb.Compare_CREATE:
		c.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: n}
	case pb.Compare_MOD:
		c.TargetUnion = &pb.Compare_ModRevision{ModRevision: n}
	case pb.Compare_LEASE:
		c.TargetUnion = &pb.Compare_Lease{Lease: n}
	case pb.Compare_VALUE:
		c.TargetUnion = &pb.Compare_Value{Value: value}
	}
	return c
}

func appendTxn(b []byte, r *pb.TxnRequest) []byte {
	b = binary.AppendUvarint(append(b, opTxn), uint64(len(r.GetCompare())))
	for _, c := range r.GetCompare() {
		b = appendCompare(b, c)
	}
	for _, ops := range branches(r) {
		b = binary.AppendUvarint(b, uint64(len(ops)))
		for _, op := range ops {
			b = appendOp(b, op)
		}
	}
	return b
}

func readTxn(in *wire.Reader, depth int) *pb.TxnRequest {
	if depth > maxDepth {
		in.Fail()
	}
	op := func() *pb.RequestOp { return readOp(in, depth) }
	r := &pb.TxnRequest{Compare: readList(in, func() *pb.Compare { return readCompare(in) })}
	r.Success = readList(in, op)
	r.Failure = readList(in, op)
	return r
}

func appendOp(b []byte, op *pb.RequestOp) []byte {
	switch op := op.GetRequest().(type) {
	case *pb.RequestOp_RequestRange:
		return appendRange(b, op.RequestRange)
	case *pb.RequestOp_RequestPut:
		return appendPut(b, op.RequestPut)
	case *pb.RequestOp_RequestDeleteRange:
		return appendDelete(b, op.RequestDeleteRange)
	case *pb.RequestOp_RequestTxn:
		return appendTxn(b, op.RequestTxn)
	}
	return append(b, opNone)
}

func readOp(in *wire.Reader, depth int) *pb.RequestOp {
	op := new(pb.RequestOp)
	switch in.Byte() {
	case opNone:
	case opRange:
		op.Request = &pb.RequestOp_RequestRange{RequestRange: readRange(in)}
	case opPut:
		op.Request = &pb.RequestOp_RequestPut{RequestPut: readPut(in)}
	case opDelete:
		op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: readDelete(in)}
	case opTxn:
		op.Request = &pb.RequestOp_RequestTxn{RequestTxn: readTxn(in, depth+1)}
	default:
		in.Fail()
	}
	return op
}

// opCost is charged for each compare and operation of a transaction, beside its keys and values.
const opCost = 32

func txnCost(r *pb.TxnRequest) (bytes int) {
	for _, c := range r.GetCompare() {
		bytes += opCost + len(c.GetKey()) + len(c.GetRangeEnd()) + len(c.GetValue())
	}
	for _, ops := range branches(r) {
		for _, op := range ops {
			put, del := op.GetRequestPut(), op.GetRequestDeleteRange()
			bytes += opCost + len(put.GetKey()) + len(put.GetValue()) + len(del.GetKey()) + len(del.GetRangeEnd())
			if inner := op.GetRequestTxn(); inner != nil {
				bytes += txnCost(inner)
			}
		}
	}
	return bytes
}
