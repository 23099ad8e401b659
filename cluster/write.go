package cluster

import (
	"context"
	"slices"

	"github.com/witan-kv/witan/store"
)

// Do replicates cmd and returns when this member has applied it; a member that lags may take the
// leader's word for the renewal of a TTL. seen is the client's X-Etcd-Index,
// or 0; the change gets a higher index (docs/internals/design.md §3).
//
// A *store.Error means that the command was refused, and comes with a valid Answer.Index. After a
// timeout, ErrStopped or the end of ctx, the command may still be applied.
func (n *Node) Do(ctx context.Context, cmd store.Command, seen uint64) (Answer, error) {
	if err := n.checkStaying(); err != nil {
		return Answer{}, err
	}
	if a, err := n.checkLimits(ctx, &cmd); err != nil {
		return a, err
	}
	if err := n.keys.WaitSeen(ctx, seen); err != nil {
		return Answer{}, err
	}
	if n.space.Low() && !onlyDeletes(&cmd) {
		return Answer{}, ErrReadOnly
	}
	g, refused := n.keys.RouteCommand(&cmd)
	if refused != nil {
		return n.refuse(refused)
	}
	if n.keys.Sharded() {
		cmd.Floor = max(n.keys.Acknowledged(), seen)
	}
	applied, err := g.Proposer.Do(ctx, &cmd)
	if err != nil {
		return Answer{}, err
	}
	result := &applied.Outcome
	if applied.FromLeader {
		g.Unapplied.Add(cmd.Key, result.Index, g.Store.Frontier())
	}
	a := Answer{Event: result.Event, Batch: result.Batch, Index: result.Index, RaftIndex: applied.RaftIndex, Term: g.Term()}
	if result.Err != nil {
		return a, result.Err
	}
	if a.Event == nil && a.Batch == nil {
		return a, ErrTimeout // an earlier attempt was applied, and its result is no longer known
	}
	return a, nil
}

// onlyDeletes reports whether cmd stores no value. Such a command is accepted on a disk that is nearly
// full, because it is the way to make room.
func onlyDeletes(cmd *store.Command) bool {
	if cmd.Op == store.OpBatch {
		return !slices.ContainsFunc(cmd.Batch, func(c store.Command) bool { return !onlyDeletes(&c) })
	}
	return cmd.Op == store.OpDelete || cmd.Op == store.OpCompareAndDelete || cmd.Op == store.OpCheck
}

// ReadOnly reports whether writes other than deletes are refused with ErrReadOnly.
func (n *Node) ReadOnly() bool { return n.space.Low() }
