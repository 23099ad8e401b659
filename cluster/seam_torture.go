//go:build torture

package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/lni/dragonboat/v4"
)

// These methods exist only in builds for the torture suite, not in releases (docs/internals/design.md §9).

// Groups returns how many groups with a store are running. The added groups follow the key groups.
func (n *Node) Groups() int {
	running, _ := n.groups.Running()
	return len(running)
}

// Lead asks the leader of a group to transfer its leadership to this member. It waits until
// that has happened or ctx ends.
func (n *Node) Lead(ctx context.Context, group int) error {
	g := n.groups.All()[group]
	_, _, changed := g.Leader()
	if g.IsLeader() {
		return nil
	}
	if err := g.Host.RequestLeaderTransfer(g.Shard, n.members.Identity.MemberID); err != nil {
		return fmt.Errorf("cluster: group %d: take the lead: %w", group, err)
	}
	for !g.IsLeader() {
		select {
		case <-ctx.Done():
			return fmt.Errorf("cluster: group %d: take the lead: %w", group, ctx.Err())
		case <-changed:
			_, _, changed = g.Leader()
		}
	}
	return nil
}

// Snapshot takes a snapshot of this member's replica of a group, drops the
// raft log before it, and compacts a key group's database. It returns the raft
// index of the snapshot, or 0 if a snapshot at that index exists already.
func (n *Node) Snapshot(ctx context.Context, group int) (uint64, error) {
	g := n.groups.All()[group]
	index, err := g.Host.SyncRequestSnapshot(ctx, g.Shard, dragonboat.SnapshotOption{OverrideCompactionOverhead: true, CompactionOverhead: 1})
	if err != nil && !errors.Is(err, dragonboat.ErrRejected) {
		return 0, fmt.Errorf("cluster: group %d: snapshot: %w", group, err)
	}
	if group >= len(n.keys.Groups) {
		return index, nil
	}
	return index, n.keys.Groups[group].Store.Compact()
}
