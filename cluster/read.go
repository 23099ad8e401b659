package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
)

// Do makes a change and answers once it is applied on this member, with the
// event and the positions. seen is the highest index the client knows of, 0 if
// it does not say.
func (n *Node) Do(ctx context.Context, cmd store.Command, seen uint64) (Answer, error) {
	if refused := cmd.Check(); refused != nil {
		return n.refuse(refused)
	}
	if err := n.keys.WaitSeen(ctx, seen); err != nil {
		return Answer{}, err
	}
	if n.readOnly.Load() {
		return Answer{}, ErrReadOnly
	}
	g, refused := n.keys.RouteCommand(&cmd)
	if refused != nil {
		return n.refuse(refused)
	}
	if n.keys.Sharded() {
		cmd.Floor = max(n.keys.Frontier(), seen)
	}
	p, err := g.Proposer.Do(ctx, &cmd)
	if err != nil {
		return Answer{}, err
	}
	_, term, _ := g.Leader()
	a := Answer{Event: p.Event, Batch: p.Batch, Index: p.Index, RaftIndex: p.RaftIndex, Term: term}
	if p.Err != nil {
		return a, p.Err
	}
	if a.Event == nil && a.Batch == nil {
		return a, ErrTimeout // done at an earlier try, and what it did is no longer known
	}
	return a, nil
}

// refuse answers what no log and no store need to see.
func (n *Node) refuse(e *store.Error) (Answer, error) {
	e.Index = n.keys.Frontier()
	return Answer{Index: e.Index}, e
}

// Get reads a node. What is in a directory is in the answer's Tree.
func (n *Node) Get(ctx context.Context, r Read) (Answer, error) {
	if refused := r.Key.Check(); refused != nil {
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
	// What a client saw may be of another group. A linearizable read is not
	// older than anything anybody saw.
	if r.Quorum || r.Seen > g.Store.Frontier() {
		if err := g.ReadIndex(ctx); err != nil {
			return Answer{}, err
		}
	}
	if r.History != nil {
		return revisions(g, r.Key, *r.History)
	}
	found, serr := g.Store.Read(r.Key, r.Recursive)
	_, term, _ := g.Leader()
	a := Answer{Event: found.Event, Tree: found.Tree, Index: found.Index, RaftIndex: found.RaftIndex, Term: term}
	if serr != nil {
		return a, serr
	}
	return a, nil
}

// revisions reads a page of the past changes of a key.
func revisions(g *keyspace.Group, k store.Key, q store.RevisionQuery) (Answer, error) {
	page, err := g.Store.Revisions(k, q)
	if err != nil {
		return Answer{}, fmt.Errorf("cluster: read history: %w", err)
	}
	_, term, _ := g.Leader()
	return Answer{History: &page, Index: page.Index, RaftIndex: page.RaftIndex, Term: term}, nil
}

// localPatience is how long a plain read of the root waits for the closed
// index. Plain reads work without a leader: then they show what is closed.
const localPatience = 500 * time.Millisecond

// getRoot reads the root, which spans all groups, as it was at one closed index.
func (n *Node) getRoot(ctx context.Context, r Read) (Answer, error) {
	if r.Quorum {
		if err := n.keys.ReadIndex(ctx); err != nil {
			return Answer{}, err
		}
	}
	target := max(n.keys.Frontier(), r.Seen)
	if r.Quorum {
		ctx, cancel := context.WithTimeoutCause(ctx, n.cfg.requestTimeout(), ErrTimeout)
		defer cancel()
		if err := n.keys.WaitClosed(ctx, target); err != nil {
			return Answer{}, err
		}
	} else {
		ctx, cancel := context.WithTimeoutCause(ctx, localPatience, ErrTimeout)
		defer cancel()
		_ = n.keys.WaitClosed(ctx, target) // without a quorum, older is what there is
	}
	at := n.keys.ClosedIndex()
	found, serr := store.ReadRoot(n.keys.Stores(), r.Recursive, at)
	if serr != nil {
		return Answer{Index: at}, serr
	}
	_, raftIndex := n.keys.Groups[0].Store.Position()
	_, term, _ := n.keys.Groups[0].Leader()
	return Answer{Event: found.Event, Tree: found.Tree, Index: at, RaftIndex: raftIndex, Term: term}, nil
}

// Healthy returns nil if a quorum of every group answered just now.
func (n *Node) Healthy(ctx context.Context) error {
	return replica.ReadIndexAll(ctx, n.raftGroups())
}

// Caught reports whether the member has caught up with its cluster since it started.
func (n *Node) Caught() bool { return n.life.Reached(lifecycle.Serving) }

// ReadOnly reports whether writes are refused with ErrReadOnly.
func (n *Node) ReadOnly() bool { return n.readOnly.Load() }
