//go:build torture

package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/lni/dragonboat/v4"
)

// These methods exist only in builds for the torture suite, not in releases (docs/internals/design.md §9).

// Groups returns how many key groups there are.
func (n *Node) Groups() int { return len(n.keys.Groups) }

// Lead asks the leader of a key group to transfer its leadership to this member. It waits until
// that has happened or ctx ends.
func (n *Node) Lead(ctx context.Context, group int) error {
	g := n.keys.Groups[group]
	_, _, changed := g.Leader()
	if g.IsLeader() {
		return nil
	}
	if err := g.Host.RequestLeaderTransfer(g.Shard, n.id.MemberID); err != nil {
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

// Snapshot takes a snapshot of this member's replica of a key group, drops the
// raft log before it, and compacts the group's database. It returns the raft
// index of the snapshot, or 0 if a snapshot at that index exists already.
func (n *Node) Snapshot(ctx context.Context, group int) (uint64, error) {
	g := n.keys.Groups[group]
	index, err := g.Host.SyncRequestSnapshot(ctx, g.Shard, dragonboat.SnapshotOption{OverrideCompactionOverhead: true, CompactionOverhead: 1})
	if err != nil && !errors.Is(err, dragonboat.ErrRejected) {
		return 0, fmt.Errorf("cluster: group %d: snapshot: %w", group, err)
	}
	return index, g.Store.Compact()
}
