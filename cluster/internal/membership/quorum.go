package membership

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// A removal must leave a quorum in every group, and only raft knows who votes. The table is the desired state: it
// lists a member that has never started or still catches up like any other. Counting the table would let such a member
// stand in for a lost voter, or keep a lost voter from being removed.
//
// checkQuorumWithout is the one count. It runs for the request, so that the operator gets an error. Each group's
// leader repeats it just before raft drops the member, because a voter may have failed since, and a request that timed
// out may be committed much later. The removal then waits, and the cluster goes on with the leaving member's vote.

// checkRemoval returns an *UnsafeChangeError if a group would have no quorum without a member.
func (m *Manager) checkRemoval(ctx context.Context, leaving uint64) error {
	table := m.State.Table()
	_, others := table.count(leaving)
	if _, st := table.find(leaving); st != done || others == 0 {
		return nil // the state machine has the exact response
	}
	for _, voters := range m.currentVoters(ctx, &table) {
		if err := m.checkQuorumWithout(ctx, voters, leaving); err != nil {
			return err
		}
	}
	return nil
}

// currentVoters returns the different sets of voters that the groups have. It gives this member a moment to apply
// what is committed. Without a quorum, the voters that it knows must do.
func (m *Manager) currentVoters(ctx context.Context, table *Table) (sets [][]uint64) {
	ctx, cancel := context.WithTimeout(ctx, max(probeTimeout, m.MetaGroup.ElectionTimeout))
	defer cancel()
	var wg sync.WaitGroup
	for _, g := range table.groups() {
		wg.Go(func() { _, _ = m.MetaGroup.Host.SyncGetShardMembership(ctx, g.Shard) })
	}
	wg.Wait()
	for _, voters := range replica.VotersByShard(m.MetaGroup.Host) {
		sets = append(sets, voters)
	}
	slices.SortFunc(sets, slices.Compare)
	return slices.CompactFunc(sets, slices.Equal)
}

// checkQuorumWithout returns an *UnsafeChangeError if leaving is one of the voters, and no majority of the others responds.
func (m *Manager) checkQuorumWithout(ctx context.Context, voters []uint64, leaving uint64) error {
	rest := slices.DeleteFunc(slices.Clone(voters), func(id uint64) bool { return id == leaving })
	switch len(rest) {
	case len(voters):
		return nil
	case 0:
		return &UnsafeChangeError{Unreachable: true, Reason: "this is the only member that votes; start the added members, and wait until they are ready"}
	}
	quorum := len(rest)/2 + 1
	if reachable := m.countReachable(ctx, rest, quorum); reachable < quorum {
		return &UnsafeChangeError{Unreachable: true, Reason: fmt.Sprintf(
			"%d members would be left of which %d can be reached, fewer than the quorum of %d; start the others first, or remove those that are down; "+
				"a new member counts only once it votes", len(rest), reachable, quorum)}
	}
	if !slices.Contains(rest, m.Identity.MemberID) && !m.couldElect(ctx, rest) { // or else the count has shown it
		return &UnsafeChangeError{Unreachable: true, Reason: "the members that would be left cannot reach each other; witanctl doctor names the broken link"}
	}
	return nil
}

// countReachable counts the members that respond now, until it has enough. This member always counts.
func (m *Manager) countReachable(ctx context.Context, members []uint64, enough int) (count int) {
	ctx, cancel := context.WithTimeout(ctx, max(probeTimeout, m.MetaGroup.ElectionTimeout))
	defer cancel()
	responds := make(chan bool)
	for _, id := range members {
		go func() { responds <- id == m.Identity.MemberID || m.Transport.Check(ctx, id) == nil }()
	}
	for range members {
		if <-responds {
			count++
		}
		if count >= enough {
			cancel()
		}
	}
	return count
}

// mayVote reports whether a non-voter responds, and reaches a majority of the voters with itself among them. Otherwise
// it would raise the quorum, and be of no help when the leader fails.
func (m *Manager) mayVote(ctx context.Context, id uint64, voters map[uint64]string) bool {
	if m.countReachable(ctx, []uint64{id}, 1) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	all, missing := len(voters)+1, 0
	for _, unreached := range Poll[[]uint64](ctx, m, []uint64{id}, UnreachedSubject, nil) {
		missing = len(slices.DeleteFunc(unreached, func(other uint64) bool { return !has(voters, other) }))
	}
	return all-missing > all/2
}
