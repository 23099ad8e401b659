package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/added"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
)

// This file lets a running cluster gain groups. The table of the meta group says which there are. The
// identity says of which this member has a replica, because stores are opened before the table is read.

const (
	gainRetry = time.Second          // pause after a failed proposal to add a group
	gainPoll  = 2 * time.Millisecond // between two looks of awaitGain
)

// gainGroups starts a replica of each group that the table gains, and proposes the groups that the
// cluster's version calls for. It runs until ctx ends.
func (n *Node) gainGroups(ctx context.Context) {
	for ctx.Err() == nil {
		changed := n.meta.Changed()
		table := n.meta.Table()
		for _, g := range table.Added {
			if n.groups.byShard(g.Shard) != nil {
				continue
			}
			if err := n.gainGroup(ctx, g); err != nil {
				if ctx.Err() == nil {
					n.life.Fail(fmt.Errorf("cluster: add a replica of group %s: %w", g.Name(), err))
				}
				return
			}
		}
		var retry <-chan time.Time
		var serving <-chan struct{}
		if !n.life.Reached(lifecycle.Serving) { // until then the table is old
			serving = n.life.Entered(lifecycle.Serving)
		} else if err := n.proposeGroups(ctx, &table); err != nil {
			n.log.Debug().Err(err).Msg("a group is not added yet")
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

// proposeGroups adds the groups that the table lacks. It waits for the end of a change of members,
// which changes the table again.
func (n *Node) proposeGroups(ctx context.Context, table *membership.Table) error {
	for _, kind := range added.Kinds {
		if table.Change == nil && table.ClusterVersion() >= kind.Since && !table.HasGroup(kind.Name) {
			if err := n.members.AddGroup(ctx, kind.Name, kind.Since); err != nil {
				return err
			}
		}
	}
	return nil
}

// gainGroup creates and starts this member's replica of an added group. The identity names the group
// before its store exists, so a start after a crash at any point finds it.
func (n *Node) gainGroup(ctx context.Context, of membership.AddedGroup) error {
	entry := datadir.AddedGroup{Entry: of.Entry, Founders: of.Founders}
	if err := n.updateIdentity(func(id *datadir.Identity) {
		id.Require(max(id.Required(), n.meta.ClusterVersion())) // a founder that starts late has promised nothing
		id.Added = append(id.Added, entry)
	}); err != nil {
		return err
	}
	defer n.cfg.freeMemory()
	g, err := n.openAddedGroup(ctx, n.id.AddedReplica(entry))
	if err != nil {
		return err
	}
	if err := n.startGroup(g); err != nil {
		return err
	}
	if err := n.updateIdentity(func(id *datadir.Identity) { id.Added[len(id.Added)-1].Started = true }); err != nil {
		return err
	}
	n.runGroup(ctx, g)
	if count := len(n.id.Added); len(of.Founders) > 1 && !g.begin.Joined && n.keys.Groups[0].IsLeader() {
		n.wg.Go(func() { leadership.CampaignFirst(ctx, g.Replica, of.Founders, count, n.transport) })
	}
	n.log.Info().Str("group", g.Name()).Bool("founder", !g.begin.Joined).Msg("the cluster has gained a group, and this member runs its replica")
	return nil
}

// awaitGain waits until done, for at most two election timeouts and a second. It does not wait while the
// cluster's version is held back by more than a member that is starting.
func (n *Node) awaitGain(ctx context.Context, done func() bool) {
	deadline := time.Now().Add(2*n.cfg.ElectionTimeout + time.Second)
	for !done() && time.Now().Before(deadline) {
		if slices.ContainsFunc(n.upgrader.Status().WaitsFor, func(w UpgradeWait) bool { return w.Reason != upgrade.Starting }) {
			return
		}
		select {
		case <-time.After(gainPoll):
		case <-ctx.Done():
			return
		case <-n.life.Stopped():
			return
		}
	}
}

// hasAllGroups reports whether this member runs a replica of every kind, and has seen a leader of each.
func (n *Node) hasAllGroups() bool {
	groups, _ := n.groups.running()
	return len(groups) == n.storeCount() && !slices.ContainsFunc(groups, func(g *group) bool { return g.LeaderInfo().Changes == 0 })
}

// currentGroups returns all groups with a store that the cluster had when it was called, each with all
// that was committed by then applied. It needs their quorums.
func (n *Node) currentGroups(ctx context.Context) ([]*group, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, n.metaGroup.Timeout, ErrTimeout)
	defer cancel()
	if err := n.metaGroup.ReadIndex(ctx); err != nil {
		return nil, err
	}
	want := n.id.Groups + len(n.meta.Table().Added)
	groups, changed := n.groups.running()
	for ; len(groups) < want; groups, changed = n.groups.running() {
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
