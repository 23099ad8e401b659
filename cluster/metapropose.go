package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// proposeMeta puts a command into the meta group's log and returns what became
// of it once this member has applied it, or why it was refused. Commands are
// made so that doing one twice does no harm, so it is tried until the request's time is over.
func (n *Node) proposeMeta(ctx context.Context, cmd *metaCommand) (outcome, error) {
	data, err := json.Marshal(cmd)
	if err != nil {
		return outcome{}, fmt.Errorf("cluster: %w", err)
	}
	g := n.metaGroup
	ctx, cancel := context.WithTimeoutCause(ctx, g.Timeout, ErrTimeout)
	defer cancel()
	for tries := 1; ; tries++ {
		o, err := proposeOnce(ctx, g, data)
		switch {
		case err == nil && cmd.Op == opRemove && o.verdict == memberRemoved && tries > 1:
			return outcome{verdict: done}, nil // by an earlier try
		case err == nil:
			return o, o.err()
		case !errors.Is(err, replica.ErrRetry):
			return outcome{}, err
		case ctx.Err() != nil:
			return outcome{}, context.Cause(ctx)
		}
	}
}

// proposeOnce proposes once. It returns replica.ErrRetry when trying again may help.
func proposeOnce(ctx context.Context, g *replica.Replica, data []byte) (outcome, error) {
	res, err := g.ProposeOnce(ctx, data)
	if err != nil {
		return outcome{}, err
	}
	return decodeOutcome(res)
}
