package flat

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Codec encodes commands for the raft log:
//
//	format, origin, boot, seq, settled, clock, step, time, kind of operation, its fields
//
// Numbers are varints, and bytes are preceded by their length. The encoding is not protobuf's, so a field
// that this build does not know never gets into the log, where a later build would give it a meaning.
type Codec struct {
	// Now, if not nil, is the proposer's wall clock. Only [Store.Times] depends on it.
	Now func() time.Time
}

// The kinds of operations.
const (
	opNone = iota
	opPut
	opDelete
	opTxn
	opRange // only inside of a transaction
	opCompact
	opGrant
	opRevoke
	opKeepAlive
	opAlarm
	opRenumber
	opTrim
	opAdvanceAfter // opNone with Envelope.After
)

// Append appends the encoding of cmd with the given id to b. It panics if cmd.Op has a wrong type.
func (c Codec) Append(b []byte, cmd Command, id envelope.ID) []byte {
	if c.Now != nil {
		cmd.time = c.Now().UnixMilli()
	}
	b = append(b, formats.V3Command)
	for _, n := range [...]uint64{id.Origin, id.Boot, id.Seq, id.Settled} {
		b = binary.AppendUvarint(b, n)
	}
	b = appendInts(b, cmd.Clock, cmd.Step, cmd.time)
	switch op := cmd.Op.(type) {
	case nil:
		if cmd.After != 0 {
			return binary.AppendUvarint(append(b, opAdvanceAfter), cmd.After)
		}
		return append(b, opNone)
	case *pb.PutRequest:
		return appendPut(b, op)
	case *pb.DeleteRangeRequest:
		return appendDelete(b, op)
	case *pb.TxnRequest:
		return appendTxn(b, op)
	case *pb.CompactionRequest:
		return appendInts(append(b, opCompact), op.GetRevision())
	case Trim:
		return wire.AppendText(wire.AppendText(appendInts(append(b, opTrim), op.Revision), op.Reason), string(op.deleted))
	case *pb.LeaseGrantRequest:
		return appendInts(append(b, opGrant), op.GetID(), op.GetTTL())
	case *pb.LeaseRevokeRequest:
		return appendInts(append(b, opRevoke), op.GetID())
	case KeepAlive:
		return appendInts(binary.AppendUvarint(append(b, opKeepAlive), uint64(len(op))), op...)
	case Renumber:
		return appendInts(append(b, opRenumber), int64(op))
	case *pb.AlarmRequest:
		return appendInts(append(b, opAlarm), int64(op.GetAction()), int64(op.GetMemberID()), int64(op.GetAlarm()))
	}
	panic(fmt.Sprintf("flat: a %T is no operation", cmd.Op)) // in the log it would halt every member
}

// Decode is the inverse of Append. The command refers to b, which must not be changed.
func (Codec) Decode(b []byte) (cmd Command, err error) {
	in := wire.NewReader(asString(b))
	if format := in.Byte(); in.Err() == nil && format != formats.V3Command {
		return Command{}, fmt.Errorf("format %d of a v3 command is unknown", format)
	}
	cmd.ID = envelope.ID{Origin: in.Uvarint(), Boot: in.Uvarint(), Seq: in.Uvarint(), Settled: in.Uvarint()}
	cmd.Clock, cmd.Step, cmd.time = in.Varint(), in.Varint(), in.Varint()
	switch kind := in.Byte(); kind {
	case opNone:
	case opAdvanceAfter:
		cmd.After = in.Uvarint()
	case opPut:
		cmd.Op = readPut(&in)
	case opDelete:
		cmd.Op = readDelete(&in)
	case opTxn:
		cmd.Op = readTxn(&in, 0)
	case opCompact:
		cmd.Op = &pb.CompactionRequest{Revision: in.Varint()}
	case opTrim:
		cmd.Op = Trim{Revision: in.Varint(), Reason: in.Text(), deleted: readDeletions(&in)}
	case opGrant:
		cmd.Op = &pb.LeaseGrantRequest{ID: in.Varint(), TTL: in.Varint()}
	case opRevoke:
		cmd.Op = &pb.LeaseRevokeRequest{ID: in.Varint()}
	case opKeepAlive:
		cmd.Op = KeepAlive(readList(&in, in.Varint))
	case opRenumber:
		cmd.Op = Renumber(in.Varint())
	case opAlarm:
		cmd.Op = &pb.AlarmRequest{
			Action: pb.AlarmRequest_AlarmAction(in.Varint()), MemberID: uint64(in.Varint()), Alarm: pb.AlarmType(in.Varint()),
		}
	default:
		return Command{}, fmt.Errorf("operation %d of a v3 command is unknown", kind)
	}
	if err := in.End(); err != nil {
		return Command{}, fmt.Errorf("v3 command: %w", err)
	}
	return cmd, nil
}

// Envelope returns the envelope of cmd, and whether there is an operation in it.
func (Codec) Envelope(cmd *Command) (e envelope.Envelope, hasOperation bool) {
	return cmd.Envelope, cmd.Op != nil
}

// Bare returns a command without an operation.
func (Codec) Bare(e envelope.Envelope) Command { return Command{Envelope: e} }

// Cost estimates the bytes of cmd in the log.
func (Codec) Cost(cmd Command) (bytes int) {
	switch op := cmd.Op.(type) {
	case *pb.PutRequest:
		bytes = len(op.GetKey()) + len(op.GetValue())
	case *pb.DeleteRangeRequest:
		bytes = len(op.GetKey()) + len(op.GetRangeEnd())
	case *pb.TxnRequest:
		bytes = txnCost(op)
	case Trim:
		bytes = len(op.deleted)
	case KeepAlive:
		bytes = len(op) * binary.MaxVarintLen64
	}
	return bytes
}

// Check returns an error for an operation of a wrong shape. The number of operations is not limited:
// that limit is a setting of the proposer.
func (Codec) Check(cmd *Command) error {
	switch op := cmd.Op.(type) {
	case *pb.PutRequest:
		return checkPut(op)
	case *pb.DeleteRangeRequest:
		return checkDelete(op)
	case *pb.TxnRequest:
		return CheckTxn(op, math.MaxInt)
	}
	return nil
}

func appendInts(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		b = binary.AppendVarint(b, n)
	}
	return b
}

func appendBytes(b []byte, fields ...[]byte) []byte {
	for _, field := range fields {
		b = wire.AppendText(b, asString(field))
	}
	return b
}

func readBytes(in *wire.Reader) []byte { return asBytes(in.Text()) }

// readList reads a count, and then so many elements with read.
func readList[T any](in *wire.Reader, read func() T) []T {
	n := in.Uvarint()
	if n == 0 {
		return nil
	}
	const usual = 128 // a damaged count must not cause a huge allocation
	list := make([]T, 0, min(n, usual))
	for ; n > 0 && in.Err() == nil; n-- {
		list = append(list, read())
	}
	return list
}
