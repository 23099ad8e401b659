package raftlog

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
)

// Host is a dragonboat.NodeHost on a member's raft log. It may be closed while it is in use.
//
// Dragonboat checks for "closed" at the start of a request and uses its engine at the end, and its
// Close sets the engine and the log to nil. A call that overlaps Close can therefore crash the process.
// So the NodeHost is not embedded: each method that witan uses is wrapped, and returns
// dragonboat.ErrClosed once Close has begun.
type Host struct {
	raft    *dragonboat.NodeHost
	cfg     Config
	dir     string // the raft directory, as an absolute path
	log     *highWaterLog
	writes  *slowDisk
	replay  replayLog         // a layer of log
	onPanic func(text string) // see HaltOnPanic

	closing context.Context // ends when Close begins
	cancel  context.CancelFunc
	calls   sync.RWMutex // read-locked by each call in progress; Close never unlocks it
}

// Close ends the calls in progress, stops the replicas and closes the log. It must be called only
// once. It returns Dragonboat's panics as errors; all acknowledged entries are on disk already.
// It does not return while a goroutine is blocked in Config.Halt.
func (h *Host) Close() (err error) {
	h.cancel()
	h.calls.Lock()
	defer h.unregister()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("cluster: close the raft log: %v", p)
		}
	}()
	h.raft.Close()
	return nil
}

// unregister removes the host from the global hooks.
func (h *Host) unregister() {
	openLogs.Delete(h.dir)
	panicHandler.CompareAndSwap(&h.onPanic, nil)
	openHosts.Add(-1)
}

// call runs f, which must not block, unless the host is closing.
func (h *Host) call(f func() error) error {
	if !h.calls.TryRLock() {
		return dragonboat.ErrClosed
	}
	defer h.calls.RUnlock()
	return f()
}

// wait is call for an f that blocks until its context ends.
func (h *Host) wait(ctx context.Context, f func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(h.closing, cancel)()
	err := h.call(func() error { return f(ctx) })
	if err != nil && h.closing.Err() != nil {
		return dragonboat.ErrClosed
	}
	return err
}

// GetNodeHostInfo returns nil when the host is closed, as Dragonboat's does.
func (h *Host) GetNodeHostInfo(o dragonboat.NodeHostInfoOption) (info *dragonboat.NodeHostInfo) {
	_ = h.call(func() error { info = h.raft.GetNodeHostInfo(o); return nil })
	return info
}

// readRunning calls read with the log of a running replica. read must not keep the log.
func (h *Host) readRunning(shard uint64, read func(dragonboat.ReadonlyLogReader) error) error {
	return h.call(func() error {
		log, err := h.raft.GetLogReader(shard)
		if err != nil {
			return err
		}
		return read(log)
	})
}

// GetNoOPSession returns the session for a group's proposals. It uses nothing that Close changes.
func (h *Host) GetNoOPSession(shard uint64) *client.Session { return h.raft.GetNoOPSession(shard) }

// GetLeaderID returns the leader of a group. ok is false if the replica knows none.
func (h *Host) GetLeaderID(shard uint64) (leader, term uint64, ok bool, err error) {
	err = h.call(func() error { leader, term, ok, err = h.raft.GetLeaderID(shard); return err })
	return leader, term, ok, err
}

// StopShard stops the replica of one group, and leaves the others running.
func (h *Host) StopShard(shard uint64) error {
	return h.call(func() error { return h.raft.StopShard(shard) })
}

// Propose submits an entry and does not wait for the result.
func (h *Host) Propose(s *client.Session, entry []byte, timeout time.Duration) (rs *dragonboat.RequestState, err error) {
	err = h.call(func() error { rs, err = h.raft.Propose(s, entry, timeout); return err })
	return rs, err
}

// ReadIndex starts a linearizable read and does not wait for the result.
func (h *Host) ReadIndex(shard uint64, timeout time.Duration) (rs *dragonboat.RequestState, err error) {
	err = h.call(func() error { rs, err = h.raft.ReadIndex(shard, timeout); return err })
	return rs, err
}

// RequestLeaderTransfer asks the leader of a group to hand over to target. It does not wait.
func (h *Host) RequestLeaderTransfer(shard, target uint64) error {
	return h.call(func() error { return h.raft.RequestLeaderTransfer(shard, target) })
}

// SyncRequestSnapshot takes a snapshot of the local replica and returns its raft index. Like all Sync methods, it
// needs a context with a deadline.
func (h *Host) SyncRequestSnapshot(ctx context.Context, shard uint64, o dragonboat.SnapshotOption) (index uint64, err error) {
	err = h.wait(ctx, func(ctx context.Context) error {
		index, err = h.raft.SyncRequestSnapshot(ctx, shard, o)
		return err
	})
	return index, err
}

// SyncGetShardMembership reads the raft configuration of a group linearizably.
func (h *Host) SyncGetShardMembership(ctx context.Context, shard uint64) (m *dragonboat.Membership, err error) {
	err = h.wait(ctx, func(ctx context.Context) error { m, err = h.raft.SyncGetShardMembership(ctx, shard); return err })
	return m, err
}

// SyncRequestAddNonVoting adds a learner, if change is still the group's ConfigChangeID.
func (h *Host) SyncRequestAddNonVoting(ctx context.Context, shard, member uint64, target string, change uint64) error {
	return h.wait(ctx, func(ctx context.Context) error {
		return h.raft.SyncRequestAddNonVoting(ctx, shard, member, target, change)
	})
}

// SyncRequestAddReplica adds or promotes a voter, if change is still the group's ConfigChangeID.
func (h *Host) SyncRequestAddReplica(ctx context.Context, shard, member uint64, target string, change uint64) error {
	return h.wait(ctx, func(ctx context.Context) error {
		return h.raft.SyncRequestAddReplica(ctx, shard, member, target, change)
	})
}

// SyncRequestDeleteReplica removes a replica, if change is still the group's ConfigChangeID.
func (h *Host) SyncRequestDeleteReplica(ctx context.Context, shard, member, change uint64) error {
	return h.wait(ctx, func(ctx context.Context) error {
		return h.raft.SyncRequestDeleteReplica(ctx, shard, member, change)
	})
}
