package fault

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// leadershipFaults transfer the leadership away from healthy leaders.
func leadershipFaults() family {
	return family{
		name: "leadership",
		possible: func(c *harness.Config) error {
			if c.Members < 2 {
				return fmt.Errorf("a cluster of %d has no other member to lead", c.Members)
			}
			return c.RequireSeam()
		},
		kinds: []kind{
			{name: "transfer", weight: 6, inject: injectTransfer},
			{name: "transfer-storm", weight: 3, low: time.Second, high: 5 * time.Second, inject: injectTransferStorm},
		},
	}
}

// injectTransfer makes another member the leader of one group.
func injectTransfer(ctx context.Context, nem *Nemesis) (healFunc, error) {
	group, to := nem.rng.IntN(nem.Config.StoreGroups()), nem.anyRunning()
	if to == nil {
		return nil, errSkipped
	}
	before, err := to.StoreGroups(ctx)
	if err != nil || len(before) <= group || before[group].Leader == "" {
		return nil, errSkipped
	}
	if to.Seam.Lead(ctx, group) != nil {
		return nil, errSkipped
	}
	after, err := to.StoreGroups(ctx)
	if err != nil || len(after) <= group || after[group].Term == before[group].Term {
		return nil, errSkipped // the member was already the leader
	}
	nem.Logf("group %d to %s", group, to.Name)
	return nil, nil
}

// injectTransferStorm keeps passing the leadership of every group from member to member.
func injectTransferStorm(ctx context.Context, nem *Nemesis) (healFunc, error) {
	seams := nem.seams()
	if len(seams) < 2 {
		return nil, errSkipped
	}
	ctx, stop := context.WithCancel(ctx)
	moved := make(chan struct{}, 1)
	var done sync.WaitGroup
	for g := range nem.Config.StoreGroups() {
		first := nem.rng.IntN(len(seams))
		done.Go(func() {
			for n := first; ctx.Err() == nil; n++ {
				if seams[n%len(seams)].Lead(ctx, g) == nil {
					select {
					case moved <- struct{}{}:
					default:
					}
				}
				_ = harness.Sleep(ctx, 100*time.Millisecond)
			}
		})
	}
	end := func() { stop(); done.Wait() }
	nem.Defer(end)
	for range 2 { // the first target may already be the leader
		select {
		case <-moved:
		case <-time.After(500 * time.Millisecond):
			end()
			return nil, errSkipped
		}
	}
	nem.Logf("%d groups move from member to member", nem.Config.StoreGroups())
	return func(context.Context) error { end(); return nil }, nil
}

// seams returns the seams of the running members.
func (nem *Nemesis) seams() []procs.Seam {
	var out []procs.Seam
	for _, m := range nem.Cluster.Members {
		if m.Running() {
			out = append(out, m.Seam)
		}
	}
	return out
}

// TransferLeadership makes a member the leader of a group. It retries for harness.HealTimeout,
// because the leader declines while another transfer is in progress or the member lags.
func TransferLeadership(ctx context.Context, to *procs.Member, group int) error {
	for end := time.Now().Add(harness.HealTimeout); ; {
		err := to.Seam.Lead(ctx, group)
		if err == nil || time.Now().After(end) {
			return err
		}
	}
}
