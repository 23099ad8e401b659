package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/internal/formats"
)

// Every new member begins as a non-voter of raft, and the Reconcilers promote it. This file has the rules
// for a member that was added as a learner, which they leave a non-voter until an operator promotes it.

// voterPoll is how often AwaitVote looks at the voters. Raft does not announce their changes.
const voterPoll = 10 * time.Millisecond

// checkLearnerAdd returns why no learner may be added, or done. A learner cannot cost the quorum.
func (t *Table) checkLearnerAdd(cmd *command) status {
	learners := 0
	for _, m := range t.members() {
		if m.IsLearner {
			learners++
		}
	}
	switch {
	case t.ClusterVersion() < formats.ClusterGroups:
		return learnersUnsupported
	case cmd.MaxLearners != nil && learners >= *cmd.MaxLearners:
		return tooManyLearners
	}
	return done
}

// promote makes a learner an ordinary member. With cmd.Strict the started voters must be a quorum then.
func (t *Table) promote(cmd *command) result {
	r, st := t.find(cmd.ID)
	switch {
	case st != done:
		return result{status: st}
	case !r.IsLearner:
		return result{status: notLearner}
	case !r.Started():
		return result{status: learnerNotReady}
	}
	started, all := t.count(0)
	if quorum := (all+1)/2 + 1; cmd.Strict && started+1 < quorum {
		return result{status: unsafeChange, reason: fmt.Sprintf(
			"the promotion would make %d voters of which %d have started, fewer than the quorum of %d; start the added members first or remove them",
			all+1, started+1, quorum)}
	}
	r.IsLearner = false
	t.Members[cmd.ID] = r
	return result{status: done}
}

// AddLearner is like Add, for a member that stays a learner until Promote.
func (m *Manager) AddLearner(ctx context.Context, urls PeerURLs) (Member, error) {
	return m.addLearner(ctx, urls, m.MaxLearners)
}

func (m *Manager) addLearner(ctx context.Context, urls PeerURLs, limit *int) (Member, error) {
	if err := m.MetaGroup.ReadIndex(ctx); err != nil {
		return Member{}, err
	}
	if m.State.ClusterVersion() < formats.ClusterGroups { // older members do not know the command
		return Member{}, ErrLearnersUnsupported
	}
	member := Member{ID: addedMemberID(urls, time.Now()), PeerURLs: urls, IsLearner: true}
	res, err := m.propose(ctx, &command{Op: opAddLearner, ID: member.ID, PeerURLs: urls, Nonce: rand.Uint64(), MaxLearners: limit})
	if err != nil {
		return Member{}, err
	}
	return member, m.awaitChange(ctx, res.change)
}

// Promote makes a learner a voter if it is in sync, and waits until it votes in all groups. After
// replica.ErrTimeout the promotion may still go on.
func (m *Manager) Promote(ctx context.Context, id uint64) error {
	ctx, cancel := context.WithTimeoutCause(ctx, m.MetaGroup.Timeout, replica.ErrTimeout)
	defer cancel()
	if err := m.MetaGroup.ReadIndex(ctx); err != nil {
		return err
	}
	table := m.State.Table()
	switch r, st := table.find(id); {
	case st != done:
		return result{status: st}.err()
	case !r.IsLearner: // so the command is never sent below the version that has learners
		return ErrNotLearner
	case !r.Started() || !m.inSync(ctx, id):
		return ErrLearnerNotReady
	}
	if _, err := m.propose(ctx, &command{Op: opPromote, ID: id, Strict: m.Strict}); err != nil {
		return err
	}
	return m.AwaitVote(ctx, id)
}

// AwaitVote waits until a member votes in all groups, and until that outlasts the loss of their leaders.
func (m *Manager) AwaitVote(ctx context.Context, id uint64) error {
	for !m.VotesEverywhere(id) {
		select {
		case <-time.After(voterPoll):
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-m.Life.Stopped():
			return replica.ErrStopped
		}
	}
	table := m.State.Table()
	groups := table.groups()
	errs := make([]error, len(groups))
	var wg sync.WaitGroup
	for i, g := range groups {
		wg.Go(func() { errs[i] = m.settle(ctx, g.Shard) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// inSync asks a member whether it keeps up with the leaders of all groups.
func (m *Manager) inSync(ctx context.Context, id uint64) bool {
	if id == m.Identity.MemberID {
		return m.InSync()
	}
	ctx, cancel := context.WithTimeout(ctx, max(probeTimeout, m.MetaGroup.ElectionTimeout))
	defer cancel()
	inSync, _, err := m.Transport.Examine(ctx, id)
	return err == nil && inSync
}

// VotesEverywhere reports whether a member is a voter of all groups, as far as this one has applied them.
func (m *Manager) VotesEverywhere(id uint64) bool {
	table, voters := m.State.Table(), replica.VotersByShard(m.MetaGroup.Host)
	for _, g := range table.groups() {
		if !slices.Contains(voters[g.Shard], id) {
			return false
		}
	}
	return true
}

// IsLearner reports whether a member was added as a learner and has not been promoted.
func (s *State) IsLearner(id uint64) bool {
	r, _ := s.Record(id)
	return r.IsLearner
}

// Reasons for which a learner is not added or not promoted.
var (
	ErrNotLearner          = errors.New("membership: only a learner can be promoted")
	ErrLearnerNotReady     = errors.New("membership: the learner has not started, or is not in sync with the leaders")
	ErrTooManyLearners     = errors.New("membership: the cluster has as many learners as --max-learners allows")
	ErrLearnersUnsupported = errors.New("membership: learners need cluster version 2; upgrade all members and remove --max-cluster-version " +
		"(witanctl status shows what the version waits for)")
)
