package v2groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/timeindex"
)

// Read is a request for Get.
type Read struct {
	Key       store.Key
	Recursive bool
	Quorum    bool   // linearizable, by ReadIndex; otherwise from local state
	Seen      uint64 // the client's X-Etcd-Index: the response is not older (docs/internals/design.md §3)
	At        uint64 // read the tree as it was right after this index; 0 means now

	// History, if set, asks for the past changes of the key and not for its node.
	History *store.RevisionQuery

	// Time, if set, chooses At by a time, which needs a quorum. cluster.Node fills in Started.
	Time *timeindex.Query

	// Partial allows a listing of the past that lacks the keys of store.Tree.Gaps.
	Partial bool

	// Changes, if set, asks for the list of changes at and below the key.
	Changes *changelist.Query
}

// ErrIndexNotReached means that WaitIndex has timed out.
var ErrIndexNotReached = errors.New("this member has not reached the requested index in time; try again, or ask another member")

// Get reads a key or a directory. The caller closes Response.Tree.
func (k *Keyspace) Get(ctx context.Context, r Read) (Response, error) {
	found, err := k.get(ctx, r)
	if found.Tree != nil {
		found.Tree.WatchWith(k.WatchReader)
	}
	return found, err
}

func (k *Keyspace) get(ctx context.Context, r Read) (Response, error) {
	if rejected := r.Key.CheckLength(); rejected != nil {
		return k.reject(rejected)
	}
	if err := k.WaitSeen(ctx, r.Seen); err != nil {
		return Response{}, err
	}
	if r.Changes != nil {
		return k.getChanges(ctx, r)
	}
	if r.Time != nil {
		return k.getAtTime(ctx, r)
	}
	if r.At != 0 {
		return k.getAt(ctx, r)
	}
	if r.Key.IsRoot() && k.Sharded() && r.History == nil {
		return k.getRoot(ctx, r)
	}
	g := k.Route(r.Key)
	// r.Seen may be an index of another group, which g need never reach. A linearizable read is at
	// least as new as anything the client has seen.
	if frontier := g.Store.Frontier(); r.Quorum || r.Seen > frontier || g.Unapplied.Below(r.Key, frontier) {
		if err := g.ReadIndex(ctx); err != nil {
			return Response{}, err
		}
	}
	if r.History != nil {
		return getHistory(g, r.Key, *r.History)
	}
	found, rejected := g.Store.Read(r.Key, r.Recursive)
	a := Response{Event: found.Event, Tree: found.Tree, Index: found.Index, RaftIndex: found.RaftIndex, Term: g.Term()}
	if rejected != nil {
		return a, rejected
	}
	return a, nil
}

// getHistory reads a page of the past changes of a key.
func getHistory(g *Group, k store.Key, q store.RevisionQuery) (Response, error) {
	page, err := g.Store.Revisions(k, q)
	if err != nil {
		return Response{}, fmt.Errorf("cluster: read history: %w", err)
	}
	return Response{History: &page, Index: page.Index, RaftIndex: page.RaftIndex, Term: g.Term()}, nil
}

// getChanges reads a page of the changes at and below a key.
func (k *Keyspace) getChanges(ctx context.Context, r Read) (Response, error) {
	a := Response{Changes: &changelist.Page{}}
	for _, g := range k.groupsOf(r.Key) {
		// A cursor or an index may come from a member that is ahead.
		if frontier := g.Store.Frontier(); r.Quorum || max(r.Seen, r.Changes.Index) > frontier || r.Changes.Before > frontier+1 {
			if err := g.ReadIndex(ctx); err != nil {
				return Response{}, err
			}
		}
		page, err := g.Store.Changes(r.Key, *r.Changes)
		if err != nil {
			return Response{}, fmt.Errorf("cluster: read changes: %w", err)
		}
		a.Changes.Merge(&page, r.Changes.Limit)
		index, raftIndex := g.Store.Position()
		a.Index, a.RaftIndex, a.Term = max(a.Index, index), raftIndex, g.Term()
	}
	return a, nil
}

// RootReadWait is how long a plain read of the root waits for the closed index. After that it
// returns older data, because plain reads must work without a quorum.
const RootReadWait = 500 * time.Millisecond

// getRoot reads the root, which spans all groups, as it was at one closed index.
func (k *Keyspace) getRoot(ctx context.Context, r Read) (Response, error) {
	if r.Quorum {
		if err := k.ReadIndex(ctx); err != nil {
			return Response{}, err
		}
	}
	target := max(k.Acknowledged(), r.Seen)
	if r.Quorum {
		ctx, cancel := context.WithTimeoutCause(ctx, k.Groups[0].Timeout, replica.ErrTimeout)
		defer cancel()
		if err := k.WaitClosed(ctx, target); err != nil {
			return Response{}, err
		}
	} else {
		ctx, cancel := context.WithTimeoutCause(ctx, RootReadWait, replica.ErrTimeout)
		defer cancel()
		_ = k.WaitClosed(ctx, target) // on failure, read at the older closed index
	}
	at := k.ClosedIndex()
	found, rejected := store.ReadRoot(k.Stores(), r.Recursive, at)
	if rejected != nil && rejected.Code == store.CodeEventIndexCleared { // a group has just forgotten its history
		ctx, cancel := context.WithTimeout(ctx, RootReadWait)
		defer cancel()
		at = k.closeIndex(ctx)
		found, rejected = store.ReadRoot(k.Stores(), r.Recursive, at)
	}
	if rejected != nil {
		return Response{Index: at}, rejected
	}
	g := k.Groups[0]
	_, raftIndex := g.Store.Position()
	return Response{Event: found.Event, Tree: found.Tree, Index: at, RaftIndex: raftIndex, Term: g.Term()}, nil
}

// getAt reads a node as it was right after the index r.At.
func (k *Keyspace) getAt(ctx context.Context, r Read) (Response, error) {
	if r.Quorum && r.At > k.Frontier() {
		if err := k.ReadIndex(ctx); err != nil {
			return Response{}, err
		}
	}
	if r.At > k.Frontier() {
		return k.reject(&store.Error{Code: store.CodeIndexNaN, Cause: fmt.Sprintf(
			`"atIndex" is above what this member has seen; add minIndex=%d to wait for it`, r.At)})
	}
	if err := k.WaitIndex(ctx, r.Key, r.At, 0); err != nil {
		return Response{}, err
	}
	g := k.Route(r.Key)
	stores := []*store.Store{g.Store}
	if r.Key.IsRoot() {
		stores = k.Stores()
	}
	found, rejected := store.ReadPast(stores, r.Key, r.Recursive, r.At, r.Partial)
	if rejected != nil {
		return Response{Index: rejected.Index}, rejected
	}
	_, raftIndex := g.Store.Position()
	return Response{Event: found.Event, Tree: found.Tree, Index: r.At, RaftIndex: raftIndex, Term: g.Term()}, nil
}

// maxIndexPoll is the longest interval at which WaitIndex checks the frontier. It polls so that
// waiting clients cost the apply goroutine nothing.
const maxIndexPoll = 50 * time.Millisecond

// WaitIndex waits until this member has all changes at or below key up to index. After timeout,
// where 0 means the request timeout, it returns ErrIndexNotReached.
func (k *Keyspace) WaitIndex(ctx context.Context, key store.Key, index uint64, timeout time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, cmp.Or(timeout, k.Groups[0].Timeout), ErrIndexNotReached)
	defer cancel()
	for pause := time.Millisecond / 2; k.Frontier() < index; pause = min(pause+pause/2, maxIndexPoll) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-k.Groups[0].Stopped:
			return replica.ErrStopped
		}
	}
	if !key.IsRoot() && k.Route(key).Store.Frontier() >= index {
		return nil
	}
	// Another group has reached index. Until the key's group has passed it too, that group can
	// still make a change with a lower index.
	return k.WaitClosed(ctx, index)
}
