package v2groups

import (
	"context"
	"errors"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
)

// ErrReadOnly rejects writes other than deletes, because the disk is nearly full.
var ErrReadOnly = errors.New("etcdserver: the member is read-only: its disk is nearly full; delete keys or free some space")

// Do checks cmd, which it may change, and takes it through the log of its group. The change gets an index
// above seen.
func (k *Keyspace) Do(ctx context.Context, cmd *store.Command, seen uint64) (Response, error) {
	if a, err := k.checkLimits(ctx, cmd); err != nil {
		return a, err
	}
	if err := k.WaitSeen(ctx, seen); err != nil {
		return Response{}, err
	}
	if k.ReadOnly() && !onlyDeletes(cmd) {
		return Response{}, ErrReadOnly
	}
	g, rejected := k.RouteCommand(cmd)
	if rejected != nil {
		return k.reject(rejected)
	}
	if k.Sharded() {
		cmd.Floor = max(k.Acknowledged(), seen)
	}
	applied, err := g.Proposer.Do(ctx, cmd)
	if err != nil {
		return Response{}, err
	}
	result := &applied.Outcome
	if applied.FromLeader {
		g.Unapplied.Add(cmd.Key, result.Index, g.Store.Frontier())
	}
	a := Response{Event: result.Event, Batch: result.Batch, Index: result.Index, RaftIndex: applied.RaftIndex, Term: g.Term()}
	if result.Err != nil {
		return a, result.Err
	}
	if a.Event == nil && a.Batch == nil {
		return a, replica.ErrTimeout // an earlier attempt was applied, and its result is no longer known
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
