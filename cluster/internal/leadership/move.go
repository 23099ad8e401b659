package leadership

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/leadrank"
)

// movePause is the time between two attempts to transfer a group.
const movePause = 20 * time.Millisecond

// handOverTimeout limits the transfers at a stop. Waiting longer would only delay the election.
const handOverTimeout = time.Second

// offerTime is how long a member stays after it has told a peer that it can lead. A transfer to it may be under way.
const offerTime = 500 * time.Millisecond

// holdTime is how long after Move balancers give no group to this member, and take none from the target. A restart
// of this member ends both, because most moves prepare one.
const holdTime = time.Hour

// Reasons for which Move rejects.
var (
	ErrNotLeader     = errors.New("cluster: this member is not the leader")
	ErrBadTransferee = errors.New("cluster: the leadership can only go to a voting member that runs")
)

// Mover gives this member's leaderships away, on request or at a stop. All fields are required. It is safe for
// concurrent use.
type Mover struct {
	Main     func() *replica.Replica // the group whose leader clients see
	Replicas func() []*replica.Replica
	Members  *membership.Manager

	movedAway atomic.Pointer[time.Time] // when Move last began; nil if it has failed
	offered   atomic.Pointer[time.Time] // when Resting was last asked
	stopping  atomic.Bool
}

// Move makes target the leader of the main group, which this member must lead, and of the other groups
// that it leads. It returns when all have moved.
func (m *Mover) Move(ctx context.Context, target uint64) error {
	main := m.Main()
	if !main.IsLeader() {
		return ErrNotLeader
	}
	if target == m.Members.Identity.MemberID {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, m.Members.MetaGroup.Timeout, replica.ErrTimeout)
	defer cancel()
	if err := m.Members.MetaGroup.ReadIndex(ctx); err != nil {
		return err
	}
	// A leader takes no writes while it tries to transfer, so it does not try in vain.
	checking, stop := context.WithTimeout(ctx, 2*max(time.Second, main.ElectionTimeout))
	defer stop()
	if r, _ := m.Members.State.Record(target); !r.Started() || r.IsLearner || r.Leaving || m.Members.Transport.Check(checking, target) != nil {
		return ErrBadTransferee
	}
	if !m.Members.KeepsUp(ctx, target, ledOf(m.Replicas()), m.Members.MetaGroup.Timeout/2) {
		return ErrBadTransferee
	}
	m.movedAway.Store(new(time.Now()))
	m.hold(target, main.Term()+1) // first, or its balancer could pass a group on
	// The main group goes last. A failure then leaves it here, so the operator can repeat the request.
	err := transferAll(ctx, slices.DeleteFunc(m.Replicas(), func(r *replica.Replica) bool { return r == main }), target)
	if err == nil {
		err = transfer(ctx, main, target)
	}
	if err != nil {
		m.movedAway.Store(nil)
		m.hold(target, 0)
		return err
	}
	m.hold(target, main.Term()) // the transfer may have taken several terms
	m.Members.Log.Info().Str("to", m.Members.Directory.NameOf(target)).Msg("leadership given away on request")
	return nil
}

// hold tells target to keep its groups until the main group has passed term.
func (m *Mover) hold(target, term uint64) {
	m.Members.Dialer.Ranks.SetHold(leadrank.Hold{Member: target, Term: term, Until: time.Now().Add(holdTime)})
	ctx, cancel := context.WithTimeout(context.Background(), m.Members.MetaGroup.ElectionTimeout)
	defer cancel()
	_ = m.Members.Transport.Check(ctx, target) // any later handshake tells it too
}

// HandOver transfers the groups of a member that stops, so that clients need not wait for an election.
func (m *Mover) HandOver() {
	m.stopping.Store(true)
	if offered := m.offered.Load(); offered != nil {
		time.Sleep(offerTime - time.Since(*offered))
	}
	led := ledOf(m.Replicas())
	if len(led) == 0 {
		return
	}
	target, _ := m.Members.Successor(context.Background(), m.Members.Directory.OtherVoterIDs(), led...)
	if target == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), handOverTimeout)
	defer cancel()
	_ = transferAll(ctx, m.Replicas(), target) // after a failure the others hold an election
}

// Resting reports whether this member would rather be given no group: after HandOver, after Move, or after repeated
// escapes from a broken link. The last two do not apply once it leads the main group again, which the others follow.
func (m *Mover) Resting() bool {
	m.offered.Store(new(time.Now())) // first, so that HandOver sees it unless this call sees the stop
	if m.stopping.Load() {
		return true
	}
	if m.Members.RankOf(m.Members.Identity.MemberID).Failing && !m.Main().IsLeader() {
		return true
	}
	moved := m.movedAway.Load()
	if moved == nil {
		return false
	}
	main := m.Main().LeaderInfo()
	return time.Since(*moved) < holdTime && (main.ID != m.Members.Identity.MemberID || main.Since.Before(*moved))
}

// ledOf removes the groups that this member does not lead.
func ledOf(groups []*replica.Replica) []*replica.Replica {
	return slices.DeleteFunc(groups, func(r *replica.Replica) bool { return !r.IsLeader() })
}

// transferAll transfers each of groups that this member leads. It returns when the new leaders are known, or
// with the cause of ctx.
func transferAll(ctx context.Context, groups []*replica.Replica, target uint64) error {
	errs := make([]error, len(groups))
	var wg sync.WaitGroup
	for i, r := range groups {
		if r.IsLeader() {
			wg.Go(func() { errs[i] = transfer(ctx, r, target) })
		}
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// transfer asks raft until target leads the group. A follower forwards the request, which covers an
// election that a third member wins meanwhile. ctx must have a deadline.
func transfer(ctx context.Context, r *replica.Replica, target uint64) error {
	for {
		leader, _, changed := r.Leader()
		if leader == target {
			return nil
		}
		if leader != 0 {
			deadline, _ := ctx.Deadline()
			r.TransferLeader(target, min(r.ElectionTimeout, time.Until(deadline)))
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
