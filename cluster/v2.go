package cluster

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/timeindex"
	"github.com/witan-kv/witan/watch"
)

// Answer is the result of Do, Get or Watch, with the indexes for the response headers.
type Answer = v2groups.Response

// answer returns r with the raft term and index that clients see.
func (n *Node) answer(r Answer) Answer {
	if offset := n.groups.Meta.Offset; r.Term != 0 { // an invalid request has reached no group
		r.Term, r.RaftIndex = offset.Term(r.Term), offset.Index(r.RaftIndex)
	}
	return r
}

// Errors of requests, other than *store.Error. Compare with errors.Is.
var (
	// ErrTimeout means that no result came in time. A write may still happen.
	ErrTimeout = replica.ErrTimeout
	// ErrTimeoutLeader replaces ErrTimeout if the leader was lost during the request.
	ErrTimeoutLeader = replica.ErrTimeoutLeader
	// ErrStopped means that the member is closing.
	ErrStopped = replica.ErrStopped
	// ErrIndexTooHigh rejects an X-Etcd-Index that no member can have sent.
	ErrIndexTooHigh = v2groups.ErrIndexTooHigh
	// ErrIndexNotReached means that WaitIndex has timed out.
	ErrIndexNotReached = v2groups.ErrIndexNotReached
	// ErrReadOnly rejects writes that add data, because the disk is nearly full.
	ErrReadOnly = v2groups.ErrReadOnly
)

// Do replicates cmd and returns when this member has applied it; a member that lags may take the
// leader's word for the renewal of a TTL. seen is the client's X-Etcd-Index,
// or 0; the change gets a higher index (docs/internals/design.md §3).
//
// A *store.Error means that the command was rejected, and comes with a valid Answer.Index. After a
// timeout, ErrStopped or the end of ctx, the command may still be applied.
func (n *Node) Do(ctx context.Context, cmd store.Command, seen uint64) (Answer, error) {
	if err := n.members.CheckStaying(); err != nil {
		return Answer{}, err
	}
	r, err := n.keys.Do(ctx, &cmd, seen)
	return n.answer(r), err
}

// ReadOnly reports whether writes that add data are rejected with ErrReadOnly.
func (n *Node) ReadOnly() bool { return n.groups.Disk.Low() }

// Read is a request for Get.
type Read = v2groups.Read

// Get reads a key or a directory. The contents of a directory are in Answer.Tree, which the caller
// must close. A *store.Error, such as for a missing key, comes with a valid Answer.Index.
func (n *Node) Get(ctx context.Context, r Read) (Answer, error) {
	if r.Time != nil {
		r.Time = &timeindex.Query{At: r.Time.At, Now: r.Time.Now, Started: n.parts.Started}
	}
	found, err := n.keys.Get(ctx, r)
	return n.answer(found), err
}

// WaitIndex waits until this member has all changes at or below key up to index. After timeout,
// where 0 means the request timeout, it returns ErrIndexNotReached.
func (n *Node) WaitIndex(ctx context.Context, key store.Key, index uint64, timeout time.Duration) error {
	return n.keys.WaitIndex(ctx, key, index, timeout)
}

// Watch registers a watcher on this member. The caller must close it. Every matching event above
// Answer.Index is delivered, so a client can resume from there.
func (n *Node) Watch(_ context.Context, req watch.Request) (*watch.Watcher, Answer, error) {
	w, r, err := n.keys.Watch(req)
	return w, n.answer(r), err
}
