package leadership

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// movePause is the time between two attempts to transfer a group.
const movePause = 20 * time.Millisecond

// Move transfers main to target, and before it each of others that this member leads. In that order a
// failure leaves main here, so the operator can repeat the request. It returns when the new leaders are
// known, or with the cause of ctx.
func Move(ctx context.Context, main *replica.Replica, others []*replica.Replica, target uint64) error {
	errs := make([]error, len(others))
	var wg sync.WaitGroup
	for i, r := range others {
		if r != main && r.IsLeader() {
			wg.Go(func() { errs[i] = transfer(ctx, r, target) })
		}
	}
	wg.Wait()
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	return transfer(ctx, main, target)
}

// transfer asks raft until target leads the group. A follower forwards the request, which covers an
// election that a third member wins meanwhile.
func transfer(ctx context.Context, r *replica.Replica, target uint64) error {
	for {
		leader, _, changed := r.Leader()
		if leader == target {
			return nil
		}
		if leader != 0 {
			r.TransferLeader(target, r.ElectionTimeout)
		}
		select {
		case <-changed:
		case <-time.After(movePause):
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-r.Stopped:
			return replica.ErrStopped
		}
	}
}
