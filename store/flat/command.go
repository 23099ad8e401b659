package flat

import (
	"errors"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/store/envelope"
)

// Command is one change that goes through the raft log. Envelope.Floor is not used.
type Command struct {
	envelope.Envelope

	// Op is a pointer to one of etcd's PutRequest, DeleteRangeRequest, TxnRequest, CompactionRequest,
	// LeaseGrantRequest, LeaseRevokeRequest and AlarmRequest, a Trim, a KeepAlive or a Renumber. The
	// proposer of a grant chooses the id, and raises the TTL to its minimum. A command without Op advances
	// the group clock.
	Op any

	time int64 // the proposer's wall clock in Unix milliseconds; see Codec.Now
}

// KeepAlive gives the leases with these ids their full TTL again.
type KeepAlive []int64

// Renumber raises the revision to this one if it is lower, and then compacts there. It needs cluster version 3.
type Renumber int64

// Result is the outcome of one command.
type Result struct {
	Revision int64 // of the store afterwards
	Err      error // why the command was rejected, or ErrOutcomeUnknown for a duplicate

	// Changed means that the command has made Revision. An advance of the clock may make several.
	Changed bool
	// Events has the changes in order. It is nil if they are many or large: watchers must then read them
	// with [Store.Events], so that other commands need not wait. See also [Store.WantPrevious].
	Events []*mvccpb.Event

	// TTLs has the TTL of each lease of a KeepAlive, or 0 if it does not exist.
	TTLs []int64

	trace     trace
	compacted int64 // the store's last compaction at that time
}

// trace has what the response to a command needs beside the store's versions, in the order of the
// operations: 1 or 0 for the compares of each transaction, and the number of keys for each deletion.
type trace []int64

func (t *trace) next() (n int64) {
	n, *t = (*t)[0], (*t)[1:]
	return n
}

// ErrOutcomeUnknown means that a command may have been applied, but that its response cannot be given.
var ErrOutcomeUnknown = errors.New("the request may have been applied, but its response is not available")
