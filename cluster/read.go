package cluster

import (
	"context"
	"fmt"
	"time"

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
	if err := n.reach(ctx, seen); err != nil {
		return Answer{}, err
	}
	if n.readOnly.Load() {
		return Answer{}, ErrReadOnly
	}
	g, refused := n.routeCommand(&cmd)
	if refused != nil {
		return n.refuse(refused)
	}
	if n.order != nil {
		cmd.Floor = max(n.frontier(), seen)
	}
	p, err := g.proposer.Do(ctx, &cmd)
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
	e.Index = n.frontier()
	return Answer{Index: e.Index}, e
}

// reach returns when this member has come to an index that a client says it has
// seen. Whatever an answer of this cluster has told was committed by then, so after
// a ReadIndex in all groups it is here; if it is not, nobody can have seen it, and
// as a floor it would only burn the numbers below it (design §3).
//
// One group needs no floor: its log is the order of all writes.
func (n *Node) reach(ctx context.Context, seen uint64) error {
	if n.order == nil || seen <= n.frontier() {
		return nil
	}
	if err := n.readAll(ctx); err != nil {
		return err
	}
	if seen > n.frontier() {
		return ErrIndexTooHigh
	}
	return nil
}

// Get reads a node. What is in a directory is in the answer's Tree.
func (n *Node) Get(ctx context.Context, r Read) (Answer, error) {
	if refused := r.Key.Check(); refused != nil {
		return n.refuse(refused)
	}
	if err := n.reach(ctx, r.Seen); err != nil {
		return Answer{}, err
	}
	if r.At != 0 {
		return n.getAt(ctx, r)
	}
	if r.Key.IsRoot() && n.order != nil && r.History == nil {
		return n.getRoot(ctx, r)
	}
	g := n.route(r.Key)
	// What a client saw may be of another group. A linearizable read is not
	// older than anything anybody saw.
	if r.Quorum || r.Seen > g.st.Frontier() {
		if err := g.ReadIndex(ctx); err != nil {
			return Answer{}, err
		}
	}
	if r.History != nil {
		return g.revisions(r.Key, *r.History)
	}
	found, serr := g.st.Read(r.Key, r.Recursive)
	_, term, _ := g.Leader()
	a := Answer{Event: found.Event, Tree: found.Tree, Index: found.Index, RaftIndex: found.RaftIndex, Term: term}
	if serr != nil {
		return a, serr
	}
	return a, nil
}

// revisions reads a page of the past changes of a key.
func (g *group) revisions(k store.Key, q store.RevisionQuery) (Answer, error) {
	page, err := g.st.Revisions(k, q)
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
		if err := n.readAll(ctx); err != nil {
			return Answer{}, err
		}
	}
	target := max(n.frontier(), r.Seen)
	if r.Quorum {
		ctx, cancel := context.WithTimeoutCause(ctx, n.cfg.requestTimeout(), ErrTimeout)
		defer cancel()
		if err := n.order.catchUp(ctx, target); err != nil {
			return Answer{}, err
		}
	} else {
		ctx, cancel := context.WithTimeoutCause(ctx, localPatience, ErrTimeout)
		defer cancel()
		_ = n.order.catchUp(ctx, target) // without a quorum, older is what there is
	}
	at := n.order.merge.Closed()
	found, serr := store.ReadRoot(n.stores(), r.Recursive, at)
	if serr != nil {
		return Answer{Index: at}, serr
	}
	_, raftIndex := n.groups[0].st.Position()
	_, term, _ := n.groups[0].Leader()
	return Answer{Event: found.Event, Tree: found.Tree, Index: at, RaftIndex: raftIndex, Term: term}, nil
}

// stores returns the stores of all groups.
func (n *Node) stores() []*store.Store {
	all := make([]*store.Store, 0, len(n.groups))
	for _, g := range n.groups {
		all = append(all, g.st)
	}
	return all
}

// readAll does a ReadIndex in every key group at once.
func (n *Node) readAll(ctx context.Context) error {
	var groups []*replica.Replica
	for _, g := range n.groups {
		groups = append(groups, g.Replica)
	}
	return replica.ReadIndexAll(ctx, groups)
}

// Healthy returns nil if a quorum of every group answered just now.
func (n *Node) Healthy(ctx context.Context) error {
	return replica.ReadIndexAll(ctx, n.raftGroups())
}

// Caught reports whether the member has caught up with its cluster since it started.
func (n *Node) Caught() bool { return n.life.Reached(lifecycle.Serving) }

// ReadOnly reports whether writes are refused with ErrReadOnly.
func (n *Node) ReadOnly() bool { return n.readOnly.Load() }
