package reconfig

import (
	"context"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// RemoveLeaders removes a paused leader in each round. This combines three conditions that have
// cost other systems data: a membership change, an old leader that is unaware of it, and a bare
// quorum.
func RemoveLeaders(ctx context.Context, run *harness.Run, opt Options, rounds int) error {
	return operate(ctx, run, opt, func(o *operator) error {
		return o.repeat(ctx, rounds, func(int) error { return o.removePausedLeader(ctx) })
	})
}

// removePausedLeader pauses and removes the leader, kills another member before or after the
// removal, and resumes the leader.
func (o *operator) removePausedLeader(ctx context.Context) error {
	leader, err := o.Cluster.Leader(ctx, o.Config.Kind)
	if err != nil {
		return err
	}
	since, id := o.Now(), o.ids[leader]
	o.Logf("%s leads, hangs and is removed", leader.Name)
	if err := leader.Pause(); err != nil {
		return err
	}
	other := o.anyMember(leader)
	early := o.rng.IntN(2) == 0
	if early {
		if err := o.kill(other); err != nil {
			return err
		}
	}
	o.paused = leader
	if err := o.requestRemove(ctx, leader, o.Now()); err != nil {
		return err
	}
	if !early {
		if err := o.kill(other); err != nil {
			return err
		}
	}
	if err := o.idle(ctx); err != nil {
		return err
	}
	if err := leader.Resume(); err != nil {
		return err
	}
	o.paused = nil
	if err := o.expectExit(ctx, leader, o.rejectTimeout); err != nil {
		return err
	}
	if err := o.Restart(ctx, other); err != nil {
		return err
	}
	return o.rejoin(ctx, leader, id, since)
}

// rejoin adds the removed leader again with an empty disk, and waits for the leaders to spread.
func (o *operator) rejoin(ctx context.Context, m *procs.Member, old string, since time.Duration) error {
	o.poller.Restarted(m.ID)
	if err := m.Wipe(); err != nil {
		return err
	}
	if err := o.expectGone(ctx, old); err != nil {
		return err
	}
	if err := o.join(ctx, m); err != nil {
		return err
	}
	if err := o.awaitBalanced(ctx); err != nil {
		return err
	}
	o.recordChange("leader removed while it hung", since)
	return nil
}
