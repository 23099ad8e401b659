package v3kv

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Watches follows changes of keys. It reads this member's replica, and needs no leader.
type Watches interface {
	// Watch returns a watcher, which the caller closes. Of the request it uses the key, the range's
	// end, the start revision, the filters and PrevKv. A start revision of 0 or less means the one
	// after the present. The error is a *CompactedError or ErrWatchEnded, or else the store's.
	Watch(*pb.WatchCreateRequest) (Watcher, error)
	// Published returns a revision up to which every watcher has got its events, or has called its
	// Waker for them. It follows the present revision closely.
	Published() int64
}

// Watcher returns each matching event once, in order, and never a part of a revision. Watchers
// share events, so nobody may modify them. One that is not read holds bounded memory and delays
// nobody.
//
// Close may be called at any time. The other methods are for one goroutine at a time. An error
// other than the context's is final: a *CompactedError, ErrWatchEnded, or the store's. For an
// exception, see AcceptLargeRevisions.
type Watcher interface {
	// Revision returns the revision that was the present one when the watcher was created.
	Revision() int64
	// Next waits for events, and returns those of one or more revisions.
	Next(context.Context) ([]*mvccpb.Event, error)
	// Poll is like Next but does not wait, so one goroutine can serve many watchers. It appends to
	// dst, and holds back events above the revision upTo. Unless it fails, waker is called once when
	// it is time to poll again, which may be at once.
	Poll(dst []*mvccpb.Event, upTo int64, waker Waker) ([]*mvccpb.Event, error)
	// Position returns a revision up to which all events were returned. It advances without events
	// too. Before the start revision, it is the revision just below that.
	Position() int64
	// Lagging reports whether the watcher is far behind, which makes Poll slow.
	Lagging() bool
	// DropBuffered frees the events that wait to be read. They are read from the history later.
	DropBuffered()
	// AcceptLargeRevisions makes Poll and Next return a *RevisionError for each large revision. That error does
	// not end the watcher, whose position is then past the revision.
	AcceptLargeRevisions()
	// Close ends the watcher. It may be called more than once.
	Close()
}

// Waker is told when to poll a watcher. Wake may run on the goroutine that applies writes, and under
// locks. It must not block, and must not call a Watcher.
type Waker interface{ Wake() }

// ErrWatchEnded means that the watcher was closed, or that the member stops.
var ErrWatchEnded = errors.New("the watch has ended")

// CompactedError means that the history no longer has a watcher's next revision.
type CompactedError struct {
	Revision int64 // the oldest from which a watch can start
}

func (e *CompactedError) Error() string {
	return fmt.Sprintf("the history is compacted; it begins at revision %d", e.Revision)
}

// Unwrap returns etcd's error for a compacted revision.
func (e *CompactedError) Unwrap() error { return rpctypes.ErrGRPCCompacted }
