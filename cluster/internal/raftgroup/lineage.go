package raftgroup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lni/dragonboat/v4"

	"github.com/witan-kv/witan/cluster/internal/replica"
)

// A cluster that was restored from a backup, or recovered from one survivor, starts with filled
// stores and empty logs. Its lineage names that initial state. Replaying such a log from its first
// entry into an empty store would give a wrong state, so a member that joins must get a snapshot.
// The initial members ensure this by deleting the start of their logs. As a second defence, a replica
// rejects entries if its store has another lineage.

const compactionPoll = 10 * time.Millisecond

// DropLogStart returns when the log no longer has its first entry. It does nothing in a cluster
// that started empty. It needs a quorum, and gives up after the request timeout.
func (g *Group) DropLogStart(ctx context.Context) error {
	if g.lineage == "" {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, g.Timeout, replica.ErrTimeout)
	defer cancel()
	ticker := time.NewTicker(compactionPoll)
	defer ticker.Stop()
	// Dragonboat assumes that a replica which has applied no command is empty, and does not install
	// its snapshot. So apply one.
	if _, raftIndex := g.Store.Position(); raftIndex == 0 {
		if err := g.proposer.Tick(ctx, 0); err != nil {
			return err
		}
	}
	for {
		if first, err := g.Host.FirstIndex(g.Shard); err != nil || first > 1 {
			return err
		}
		// ErrRejected means that the snapshot exists already. The log is compacted a little later.
		_, err := g.Host.SyncRequestSnapshot(ctx, g.Shard, dragonboat.SnapshotOption{OverrideCompactionOverhead: true})
		if err != nil && !replica.IsDropped(err) && !errors.Is(err, dragonboat.ErrRejected) && !errors.Is(err, dragonboat.ErrAborted) {
			return err
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-g.Stopped:
			return replica.ErrStopped
		}
	}
}

// ErrOtherLineage is passed to Config.Halt when a replica gets entries that it must not apply.
var ErrOtherLineage = errors.New("the log continues a state that this replica does not have, because another member sent it from its first entry on " +
	"although the cluster began with a backup or a survivor's data")

// checkLineage returns an error if the log does not continue the state in the store.
func (g *Group) checkLineage() error {
	if g.Store.Lineage() != g.lineage {
		return fmt.Errorf("cluster: group %s: %w", g.Name(), ErrOtherLineage)
	}
	return nil
}
