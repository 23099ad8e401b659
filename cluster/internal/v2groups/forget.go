package v2groups

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store"
)

// forget takes a store.OpForget through the log of each group that has keys of it. It adds no data, so a full disk
// allows it. After an error some groups may have forgotten; repeating it does no harm.
func (k *Keyspace) forget(ctx context.Context, cmd *store.Command) (Response, error) {
	if rejected := cmd.Check(); rejected != nil {
		return k.reject(rejected)
	}
	if version := k.ClusterVersion(); version < formats.ClusterForget {
		return k.reject(&store.Error{Code: store.CodeInvalidField, Cause: fmt.Sprintf(
			"forget needs cluster version %d, and the cluster has %d; witanctl status says what the upgrade waits for", formats.ClusterForget, version)})
	}
	var a Response
	for _, g := range k.groupsOf(cmd.Key) {
		applied, err := g.Proposer.Do(ctx, *cmd)
		if err != nil {
			return Response{}, err
		}
		a = Response{Index: max(a.Index, applied.Outcome.Index), RaftIndex: applied.RaftIndex, Term: g.Term()}
		if rejected := applied.Outcome.Err; rejected != nil {
			return a, rejected
		} else if !applied.Outcome.Forgot {
			return a, replica.ErrTimeout // an earlier attempt was applied, and its result is no longer known
		}
	}
	// Until the other groups have passed the dropped history, the root cannot be listed, and the merge holds old events.
	ctx, cancel := context.WithTimeoutCause(ctx, k.Groups[0].Timeout, replica.ErrTimeout)
	defer cancel()
	return a, k.WaitClosed(ctx, a.Index)
}

// finishForget keeps the events that the store has forgotten from watchers that are behind. It also flushes: after a
// crash, a member without a quorum may not know that the command was committed, and would serve the values again.
func (g *Group) finishForget() {
	if g.Hub.DropTail(); g.merger != nil {
		g.merger.hub.DropTail()
	}
	_ = g.Store.Flush() // a store that has failed stops the member
}
