package cluster

import (
	"errors"

	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
)

// Answer is the result of Do, Get or Watch, with the indexes for the response headers.
type Answer struct {
	Event     *store.Event   // nil for a watch and for a refused request
	Batch     []*store.Event // the events of a store.OpBatch, in place of Event
	Tree      *store.Tree    // contents of the directory that was read, or nil; the caller closes it
	Index     uint64         // X-Etcd-Index
	RaftIndex uint64         // X-Raft-Index: the log position applied on this member
	Term      uint64         // X-Raft-Term

	History *store.RevisionPage // the result for Read.History, in place of Event
}

// Errors of requests, other than *store.Error. Compare with errors.Is.
var (
	// ErrTimeout means that no result came in time. A write may still happen.
	ErrTimeout = replica.ErrTimeout
	// ErrTimeoutLeader replaces ErrTimeout if the leader was lost during the request.
	ErrTimeoutLeader = replica.ErrTimeoutLeader
	// ErrStopped means that the member is closing.
	ErrStopped = replica.ErrStopped
	// ErrIndexTooHigh refuses an X-Etcd-Index that no member can have sent.
	ErrIndexTooHigh = keyspace.ErrIndexTooHigh
	// ErrIndexNotReached means that WaitIndex has timed out.
	ErrIndexNotReached = errors.New("this member has not reached the requested index in time; try again, or ask another member")
	// ErrReadOnly refuses writes other than deletes, because the disk is nearly full.
	ErrReadOnly = errors.New("etcdserver: the member is read-only: its disk is nearly full; delete keys or free some space")
)

// refuse returns the result for an invalid request, which reaches neither the log nor a store.
func (n *Node) refuse(e *store.Error) (Answer, error) {
	e.Index = n.keys.Frontier()
	return Answer{Index: e.Index}, e
}
