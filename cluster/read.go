package cluster

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/store"
)

// Read is a request for Get.
type Read struct {
	Key       store.Key
	Recursive bool
	Quorum    bool   // linearizable, by ReadIndex; otherwise from local state
	Seen      uint64 // the client's X-Etcd-Index: the answer is not older (docs/internals/design.md §3)
	At        uint64 // read the tree as it was right after this index; 0 means now

	// History, if set, asks for the past changes of the key and not for its node.
	History *store.RevisionQuery
}

// Get reads a key or a directory. The contents of a directory are in Answer.Tree, which the caller
// must close. A *store.Error, such as for a missing key, comes with a valid Answer.Index.
func (n *Node) Get(ctx context.Context, r Read) (Answer, error) {
	if refused := r.Key.CheckLength(); refused != nil {
		return n.refuse(refused)
	}
	if err := n.keys.WaitSeen(ctx, r.Seen); err != nil {
		return Answer{}, err
	}
	if r.At != 0 {
		return n.getAt(ctx, r)
	}
	if r.Key.IsRoot() && n.keys.Sharded() && r.History == nil {
		return n.getRoot(ctx, r)
	}
	g := n.keys.Route(r.Key)
	// r.Seen may be an index of another group, which g need never reach. A linearizable read is at
	// least as new as anything the client has seen.
	if frontier := g.Store.Frontier(); r.Quorum || r.Seen > frontier || g.Unapplied.Below(r.Key, frontier) {
		if err := g.ReadIndex(ctx); err != nil {
			return Answer{}, err
		}
	}
	if r.History != nil {
		return getHistory(g, r.Key, *r.History)
	}
	found, refused := g.Store.Read(r.Key, r.Recursive)
	a := Answer{Event: found.Event, Tree: found.Tree, Index: found.Index, RaftIndex: found.RaftIndex, Term: g.Term()}
	if refused != nil {
		return a, refused
	}
	return a, nil
}

// getHistory reads a page of the past changes of a key.
func getHistory(g *keyspace.Group, k store.Key, q store.RevisionQuery) (Answer, error) {
	page, err := g.Store.Revisions(k, q)
	if err != nil {
		return Answer{}, fmt.Errorf("cluster: read history: %w", err)
	}
	return Answer{History: &page, Index: page.Index, RaftIndex: page.RaftIndex, Term: g.Term()}, nil
}

// rootReadWait is how long a plain read of the root waits for the closed index. After that it
// returns older data, because plain reads must work without a quorum.
const rootReadWait = 500 * time.Millisecond

// getRoot reads the root, which spans all groups, as it was at one closed index.
func (n *Node) getRoot(ctx context.Context, r Read) (Answer, error) {
	if r.Quorum {
		if err := n.keys.ReadIndex(ctx); err != nil {
			return Answer{}, err
		}
	}
	target := max(n.keys.Acknowledged(), r.Seen)
	if r.Quorum {
		ctx, cancel := context.WithTimeoutCause(ctx, n.cfg.requestTimeout(), ErrTimeout)
		defer cancel()
		if err := n.keys.WaitClosed(ctx, target); err != nil {
			return Answer{}, err
		}
	} else {
		ctx, cancel := context.WithTimeoutCause(ctx, rootReadWait, ErrTimeout)
		defer cancel()
		_ = n.keys.WaitClosed(ctx, target) // on failure, read at the older closed index
	}
	at := n.keys.ClosedIndex()
	found, refused := store.ReadRoot(n.keys.Stores(), r.Recursive, at)
	if refused != nil {
		return Answer{Index: at}, refused
	}
	g := n.keys.Groups[0]
	_, raftIndex := g.Store.Position()
	return Answer{Event: found.Event, Tree: found.Tree, Index: at, RaftIndex: raftIndex, Term: g.Term()}, nil
}

// getAt reads a node as it was right after the index r.At.
func (n *Node) getAt(ctx context.Context, r Read) (Answer, error) {
	if r.Quorum && r.At > n.keys.Frontier() {
		if err := n.keys.ReadIndex(ctx); err != nil {
			return Answer{}, err
		}
	}
	if r.At > n.keys.Frontier() {
		return n.refuse(&store.Error{Code: store.CodeIndexNaN, Cause: fmt.Sprintf(
			`"atIndex" is above what this member has seen; add minIndex=%d to wait for it`, r.At)})
	}
	if err := n.WaitIndex(ctx, r.Key, r.At, 0); err != nil {
		return Answer{}, err
	}
	g := n.keys.Route(r.Key)
	var found store.Reading
	var refused *store.Error
	if r.Key.IsRoot() {
		found, refused = store.ReadRoot(n.keys.Stores(), r.Recursive, r.At)
	} else {
		found, refused = g.Store.ReadAt(r.Key, r.Recursive, r.At)
	}
	if refused != nil {
		return Answer{Index: refused.Index}, refused
	}
	_, raftIndex := g.Store.Position()
	return Answer{Event: found.Event, Tree: found.Tree, Index: r.At, RaftIndex: raftIndex, Term: g.Term()}, nil
}

// maxIndexPoll is the longest interval at which WaitIndex checks the frontier. It polls so that
// waiting clients cost the apply goroutine nothing.
const maxIndexPoll = 50 * time.Millisecond

// WaitIndex waits until this member has all changes at or below key up to index. After timeout,
// where 0 means the request timeout, it returns ErrIndexNotReached.
func (n *Node) WaitIndex(ctx context.Context, key store.Key, index uint64, timeout time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, cmp.Or(timeout, n.cfg.requestTimeout()), ErrIndexNotReached)
	defer cancel()
	for pause := time.Millisecond / 2; n.keys.Frontier() < index; pause = min(pause+pause/2, maxIndexPoll) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-n.life.Stopped():
			return ErrStopped
		}
	}
	if !key.IsRoot() && n.keys.Route(key).Store.Frontier() >= index {
		return nil
	}
	// Another group has reached index. Until the key's group has passed it too, that group can
	// still make a change with a lower index.
	return n.keys.WaitClosed(ctx, index)
}
