package membership

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lni/dragonboat/v4"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

const (
	// reconcileRetry is the pause after a failed step.
	reconcileRetry = 200 * time.Millisecond
	// learnerRetry is the pause before an unreachable learner is probed again.
	learnerRetry = time.Second
	// stepTimeout limits a step, because a request that is lost in a leader change gets no response.
	// Two election timeouts apply if they are longer.
	stepTimeout = 2 * time.Second
)

// Reconciler makes the raft membership of one group match the table, while this member leads that
// group. It makes one configuration change at a time. A new member begins as a learner, and becomes a
// voter when it has started and caught up, unless the table says that it stays a learner. A leader that
// has to leave hands over first.
//
// It keeps no state. Each step follows from the table and the group's current membership, so a new
// leader continues wherever the old one was interrupted.
type Reconciler struct {
	Manager         *Manager
	Group           *replica.Replica
	ElectionTimeout time.Duration // limits one transfer of the leadership
}

// Run reconciles after every change of the table or of the leader, until ctx ends.
func (r *Reconciler) Run(ctx context.Context) {
	for ctx.Err() == nil {
		tableChanged := r.Manager.State.Changed()
		_, _, leadChanged := r.Group.Leader()
		var retry <-chan time.Time
		if r.Group.IsLeader() {
			pause, err := r.reconcile(ctx)
			if err != nil {
				r.Manager.Log.Debug().Err(err).Str("group", r.Group.Name()).Msg("membership step did not work")
				pause = reconcileRetry
			}
			if pause > 0 {
				retry = time.After(pause)
			}
		}
		select {
		case <-tableChanged:
		case <-leadChanged:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// reconcile executes steps until none is left. It returns the pause after which to try again even
// if nothing changes, or 0.
func (r *Reconciler) reconcile(ctx context.Context) (pause time.Duration, err error) {
	for {
		s, pause, err := r.step(ctx)
		if err != nil || s.kind == stepNone {
			return pause, err
		}
		// The torture suite waits for this line to kill a member right after a step.
		r.Manager.Log.Info().Str("group", r.Group.Name()).Str("step", string(s.kind)).Str("member", peer.Target(s.member)).Msg("membership step")
	}
}

// step executes the next step, if there is one.
func (r *Reconciler) step(ctx context.Context) (s step, pause time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, max(stepTimeout, 2*r.Group.ElectionTimeout))
	defer cancel()
	have, p, err := observe(ctx, r.readGroup, r.readPlan)
	if err != nil {
		return step{}, 0, err
	}
	if r.deferPromotions(ctx, p, have) {
		pause = learnerRetry
	}
	if s = p.next(have, r.Group.Self); s.kind != stepNone {
		err = r.execute(ctx, s, have, p.change)
	}
	return s, pause, err
}

// observe reads the group's membership before the plan, because another leader may act between the two reads. Raft
// rejects a step that is based on an outdated membership, but cannot detect an outdated plan. Such a plan would
// remove a member that has just been added, and raft never accepts that member again.
func observe(
	ctx context.Context,
	readGroup func(context.Context) (*dragonboat.Membership, error),
	readPlan func(context.Context) (*plan, error),
) (*dragonboat.Membership, *plan, error) {
	have, err := readGroup(ctx)
	if err != nil {
		return nil, nil, err
	}
	p, err := readPlan(ctx)
	return have, p, err
}

// readGroup reads the group's raft membership linearizably.
func (r *Reconciler) readGroup(ctx context.Context) (*dragonboat.Membership, error) {
	have, err := r.Group.Host.SyncGetShardMembership(ctx, r.Group.Shard)
	if err != nil {
		return nil, fmt.Errorf("cluster: read the membership of group %s: %w", r.Group.Name(), err)
	}
	return have, nil
}

// readPlan reads the group's desired membership from the table linearizably.
func (r *Reconciler) readPlan(ctx context.Context) (*plan, error) {
	if err := r.Manager.MetaGroup.ReadIndex(ctx); err != nil {
		return nil, err
	}
	table := r.Manager.State.Table()
	return new(table.plan(r.Group.Entry)), nil
}

// deferPromotions marks unreachable learners as not ready, because a voter that is down makes every
// quorum harder to reach.
func (r *Reconciler) deferPromotions(ctx context.Context, p *plan, have *dragonboat.Membership) (deferred bool) {
	for id := range have.NonVotings {
		if p.ready[id] && !r.Manager.mayVote(ctx, id, have.Nodes) {
			p.ready[id] = false
			deferred = true
		}
	}
	return deferred
}

// execute carries out one step. Raft rejects a configuration change if the group's membership is no
// longer the one on which the step was decided.
func (r *Reconciler) execute(ctx context.Context, s step, have *dragonboat.Membership, c *change) error {
	target := peer.Target(s.member)
	switch s.kind {
	case stepAddLearner:
		return r.Group.Host.SyncRequestAddNonVoting(ctx, r.Group.Shard, s.member, target, have.ConfigChangeID)
	case stepPromote:
		return r.Group.Host.SyncRequestAddReplica(ctx, r.Group.Shard, s.member, target, have.ConfigChangeID)
	case stepHandOver:
		return r.handOver(ctx)
	case stepRemove:
		if err := r.checkRemoval(ctx, have, s.member); err != nil {
			return err
		}
		return r.Group.Host.SyncRequestDeleteReplica(ctx, r.Group.Shard, s.member, have.ConfigChangeID)
	case stepReached:
		if c.Remove { // an addition changes no quorum
			if err := r.Manager.settle(ctx, r.Group.Shard); err != nil {
				return err
			}
		}
		_, err := r.Manager.propose(ctx, &command{Op: opReached, Change: c.ID, Shard: r.Group.Shard})
		return err
	}
	return fmt.Errorf("cluster: there is no step %q", s.kind)
}

// checkRemoval repeats the check of the request for this group. No client may be waiting any more, so it logs a failure.
func (r *Reconciler) checkRemoval(ctx context.Context, have *dragonboat.Membership, leaving uint64) error {
	m := r.Manager
	if !m.Strict {
		return nil
	}
	err := m.checkQuorumWithout(ctx, slices.Collect(maps.Keys(have.Nodes)), leaving)
	if err != nil && ctx.Err() == nil && m.Transport.AllowLog(leaving) {
		m.Log.Warn().Str("member", peer.Target(leaving)).
			Str("help", "keep that member running, and start the members that are down; if they are lost for good, see Two machines in docs/recovery.md").
			Msg("a removal waits, because too few of the remaining voters respond")
	}
	return err
}

var errNoSuccessor = errors.New("cluster: no other voter takes the leadership over")

// handOver transfers the leadership of the group to another voter.
func (r *Reconciler) handOver(ctx context.Context) error {
	successor, _ := r.Manager.Successor(ctx, r.Manager.Directory.OtherVoterIDs(), r.Group)
	if successor == 0 || !r.Group.TransferLeader(successor, r.ElectionTimeout) {
		return errNoSuccessor
	}
	return nil
}
