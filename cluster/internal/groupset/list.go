package groupset

import (
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/sweeper"
	"github.com/witan-kv/witan/cluster/internal/v3group"
)

// Group is this member's replica of a key group or of the v3 group.
type Group struct {
	*raftgroup.Group
	V3 *v3group.Group // nil in a key group
	// CheckEntry is proposal.CheckEntry for the commands of this group.
	CheckEntry func(entry []byte, member, bootCount uint64) error
	Followers  catchup.Followers

	begin datadir.Replica
	store groupstore.Store
	usage datadir.Usage

	sweeper *sweeper.Sweeper // nil in the v3 group

	replayEnd uint64 // the raft index of the store once it has replayed its log; set before running

	// Guarded by Set.mu.
	running bool      // the replica has started, and is attached
	gained  time.Time // when it did, if the member was serving by then
}

func (s *Set) add(g *Group) {
	g.Followers.Logger = s.Log.With().Any("group", g.Label()).Logger()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.groups = append(s.groups, g)
}

// setRunning records that the replica of g has started.
func (s *Set) setRunning(g *Group, serving bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if g.running = true; serving {
		g.gained = time.Now()
	}
	close(s.changed)
	s.changed = make(chan struct{})
}

// ByShard returns a group with a store, or nil.
func (s *Set) ByShard(shard uint64) *Group {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if i := slices.IndexFunc(s.groups, func(g *Group) bool { return g.Shard == shard }); i >= 0 {
		return s.groups[i]
	}
	return nil
}

// Runs reports whether the replica of g has started.
func (s *Set) Runs(g *Group) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return g.running
}

// Barrier is the Barrier of a group. It waits for a replica that this member is about to start.
func (s *Set) Barrier(ctx context.Context, shard uint64) error {
	for {
		groups, changed := s.Running()
		if i := slices.IndexFunc(groups, func(g *Group) bool { return g.Shard == shard }); i >= 0 {
			return groups[i].Barrier(ctx)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// All returns every group, even if its replica has not started.
func (s *Set) All() []*Group {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Clone(s.groups)
}

// Running returns the groups whose replicas have started, and a channel that is closed when there are more.
func (s *Set) Running() (groups []*Group, changed <-chan struct{}) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(s.groups), func(g *Group) bool { return !g.running }), s.changed
}

// raftGroups is Running for raftgroup.Reclaim.
func (s *Set) raftGroups() (list []*raftgroup.Group) {
	groups, _ := s.Running()
	for _, g := range groups {
		list = append(list, g.Group)
	}
	return list
}

// storeReplicas returns the replicas that are expected to have a leader. A group that was just gained gets
// the time of one request for its first election. Otherwise all members would turn unhealthy at once.
func (s *Set) storeReplicas() (list []*replica.Replica) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, g := range s.groups {
		if g.running && (g.LeaderInfo().Changes > 0 || time.Since(g.gained) > g.Timeout) {
			list = append(list, g.Replica)
		}
	}
	return list
}

// Replicas returns the meta group, and then the other replicas that are expected to have a leader.
func (s *Set) Replicas() []*replica.Replica {
	return append([]*replica.Replica{s.Meta}, s.storeReplicas()...)
}

// ReplicaOf returns this member's replica of any group, or nil.
func (s *Set) ReplicaOf(shard uint64) *replica.Replica {
	if shard == groupid.MetaShard {
		return s.Meta
	}
	if g := s.ByShard(shard); g != nil {
		return g.Replica
	}
	return nil
}

// MainReplica returns the group whose leader the v3 API shows.
func (s *Set) MainReplica() *replica.Replica {
	groups, _ := s.Running()
	if i := slices.IndexFunc(groups, func(g *Group) bool { return g.Kind == groupid.V3Kind }); i >= 0 {
		return groups[i].Replica
	}
	return groups[0].Replica
}

// BalancedReplicas returns the groups whose leaders are spread over the members. The v3 group is none of
// them: v3's clients see its leader, and expect it to move only when they ask or a member fails. Nor is a
// single key group.
func (s *Set) BalancedReplicas() []*replica.Replica {
	if len(s.Keys.Groups) == 1 {
		return nil
	}
	return slices.DeleteFunc(s.storeReplicas(), func(r *replica.Replica) bool { return r.Kind == groupid.V3Kind })
}

// InSync reports whether this member has caught up and follows a leader in every group. A learner that
// falls behind loses its leaders (leadership.Follow).
func (s *Set) InSync() bool {
	return s.Life.Reached(lifecycle.Serving) &&
		!slices.ContainsFunc(s.Transfers.Active(), func(p catchup.Progress) bool { return p.Step != catchup.Send }) &&
		!slices.ContainsFunc(s.Replicas(), func(r *replica.Replica) bool { return r.LeaderInfo().ID == 0 })
}
