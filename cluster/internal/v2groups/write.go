package v2groups

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store"
)

// Do checks cmd, which it may change, and takes it through the log of its group. The change gets an index
// above seen.
func (k *Keyspace) Do(ctx context.Context, cmd *store.Command, seen uint64) (Response, error) {
	if cmd.Op == store.OpForget {
		return k.forget(ctx, cmd)
	}
	if a, err := k.checkLimits(ctx, cmd); err != nil {
		return a, err
	}
	if rejected := k.checkVersion(cmd); rejected != nil {
		return k.reject(rejected)
	}
	if err := k.WaitSeen(ctx, seen); err != nil {
		return Response{}, err
	}
	g, rejected := k.RouteCommand(cmd)
	if rejected != nil {
		return k.reject(rejected)
	}
	if !g.fitsDisk(k.Disk, cmd) {
		return Response{}, ErrReadOnly
	}
	if k.Sharded() {
		cmd.Floor = max(k.Acknowledged(), seen)
	}
	applied, err := g.Proposer.Do(ctx, *cmd)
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

// checkVersion keeps an operation out of the log for as long as a member may not know it.
func (k *Keyspace) checkVersion(cmd *store.Command) *store.Error {
	for i := range cmd.Batch {
		if cmd.Batch[i].Op == store.OpCheckDir && k.ClusterVersion() < formats.ClusterDirCheck {
			cause := fmt.Sprintf("checkDir needs cluster version %d, and the cluster has %d; witanctl status says what the upgrade waits for",
				formats.ClusterDirCheck, k.ClusterVersion())
			return (&store.Error{Code: store.CodeInvalidField, Cause: cause}).AtOp(i)
		}
	}
	return nil
}
