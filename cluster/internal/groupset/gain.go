package groupset

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/internal/formats"
)

// This file lets a running cluster gain the v3 group. The table of the meta group says whether it exists. The
// identity says whether this member has a replica, because stores are opened before the table is read.

const (
	gainRetry = time.Second          // pause after a failed proposal to add a group
	gainPoll  = 2 * time.Millisecond // between two looks of awaitGain
)

// gainGroups starts a replica of each group that the table gains, and proposes the v3 group when the
// cluster's version calls for it. It runs until ctx ends.
func (s *Set) gainGroups(ctx context.Context) {
	for ctx.Err() == nil {
		changed := s.Members.State.Changed()
		table := s.Members.State.Table()
		for _, g := range table.Added {
			if s.ByShard(g.Shard) != nil {
				continue
			}
			if err := s.gainGroup(ctx, g); err != nil {
				if ctx.Err() == nil {
					s.Life.Fail(fmt.Errorf("cluster: add a replica of group %s: %w", g.Name(), err))
				}
				return
			}
		}
		var retry <-chan time.Time
		var serving <-chan struct{}
		if !s.Life.Reached(lifecycle.Serving) { // until then the table is old
			serving = s.Life.Entered(lifecycle.Serving)
		} else if err := s.proposeV3Group(ctx, &table); err != nil {
			s.Log.Debug().Err(err).Msg("a group is not added yet")
			retry = time.After(gainRetry)
		}
		select {
		case <-changed:
		case <-serving:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// proposeV3Group adds the v3 group if the table lacks it and the cluster's version allows it. It waits for the
// end of a change of members, which changes the table again.
func (s *Set) proposeV3Group(ctx context.Context, table *membership.Table) error {
	if table.Change != nil || table.ClusterVersion() < formats.ClusterGroups || table.HasGroup(groupid.V3Kind) {
		return nil
	}
	return s.Members.AddGroup(ctx, groupid.V3Kind, formats.ClusterGroups)
}

// gainGroup creates and starts this member's replica of an added group. The identity names the group
// before its store exists, so a start after a crash at any point finds it.
func (s *Set) gainGroup(ctx context.Context, of membership.AddedGroup) error {
	entry := datadir.AddedGroup{Entry: of.Entry, Founders: of.Founders}
	if err := s.Dir.UpdateIdentity(func(id *datadir.Identity) {
		id.Require(max(id.Required(), s.Members.State.ClusterVersion())) // an initial member that starts late has promised nothing
		id.Added = append(id.Added, entry)
	}); err != nil {
		return err
	}
	defer s.freeMemory()
	g, err := s.openV3Group(ctx, s.Dir.Identity.AddedReplica(entry))
	if err != nil {
		return err
	}
	if err := s.startGroup(g); err != nil {
		return err
	}
	if err := s.Dir.UpdateIdentity(func(id *datadir.Identity) { id.Added[len(id.Added)-1].Started = true }); err != nil {
		return err
	}
	s.runGroup(ctx, g)
	if count := len(s.Dir.Identity.Added); len(of.Founders) > 1 && !g.begin.Joined && s.Keys.Groups[0].IsLeader() {
		s.wg.Go(func() { leadership.CampaignFirst(ctx, g.Replica, of.Founders, count, s.Members.Transport) })
	}
	s.Log.Debug().Str("group", g.Name()).Bool("founder", !g.begin.Joined).Msg("the cluster has gained a group, and this member runs its replica")
	return nil
}

// awaitGain waits until done, for at most two election timeouts and a second. It does not wait while the
// cluster's version is held back by more than a member that is starting.
func (s *Set) awaitGain(ctx context.Context, done func() bool) {
	deadline := time.Now().Add(2*s.Meta.ElectionTimeout + time.Second)
	for !done() && time.Now().Before(deadline) {
		if slices.ContainsFunc(s.Upgrader.Status().WaitsFor, func(w upgrade.Wait) bool { return w.Reason != upgrade.Starting }) {
			return
		}
		select {
		case <-time.After(gainPoll):
		case <-ctx.Done():
			return
		case <-s.Life.Stopped():
			return
		}
	}
}

// AwaitV3Leader waits a moment for a v3 group that is about to be added, and for its first leader.
func (s *Set) AwaitV3Leader(ctx context.Context) {
	s.awaitGain(ctx, func() bool {
		groups, _ := s.Running()
		return len(groups) == s.storeCount() && !slices.ContainsFunc(groups, func(g *Group) bool { return g.LeaderInfo().Changes == 0 })
	})
}

// Current returns all groups with a store that the cluster had when it was called, each with all
// that was committed by then applied. It needs their quorums.
func (s *Set) Current(ctx context.Context) ([]*Group, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.Meta.Timeout, replica.ErrTimeout)
	defer cancel()
	if err := s.Meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	want := s.Dir.Identity.Groups + len(s.Members.State.Table().Added)
	groups, changed := s.Running()
	for ; len(groups) < want; groups, changed = s.Running() {
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	replicas := make([]*replica.Replica, len(groups))
	for i, g := range groups {
		replicas[i] = g.Replica
	}
	return groups, replica.ReadIndexAll(ctx, replicas)
}
