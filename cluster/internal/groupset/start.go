package groupset

import (
	"context"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// OpenLog opens and verifies the raft log of all groups.
func (s *Set) OpenLog() (err error) {
	s.Host, err = raftlog.Open(raftlog.Config{
		DataDir:       s.Dir.Path,
		Identity:      s.Dir.Identity,
		Transport:     s.Members.Transport,
		Listener:      replica.LeaderListener(s.ReplicaOf),
		Timing:        s.Timing,
		SnapshotCount: s.SnapshotCount,
		MemtableBytes: s.logMemtableBytes(),
		QueueBytes:    s.raftQueueBytes(),
		Applied:       func(shard uint64) uint64 { return s.ByShard(shard).store.Applied() },
		Version:       s.Members.DirectoryVersion,
		BeforeWrite:   s.Disk.BeforeWrite,
		SyncDelay:     s.SyncDelay,
		Halt:          s.halt,
		Latency:       s.Latency.Fsync,
		Logger:        s.Logger,
	})
	if err != nil {
		return err
	}
	s.Host.HaltOnPanic(func() bool { return s.Life.Reached(lifecycle.Serving) })
	return s.Host.Verify()
}

// StartReplicas starts a replica of every group.
func (s *Set) StartReplicas() error {
	s.Life.Enter(lifecycle.StartingReplicas)
	machine, err := s.metaMachine()
	if err != nil {
		return err
	}
	if err := s.Host.StartMetaGroup(machine); err != nil {
		return err
	}
	s.Meta.Attach(s.Host)
	first := false
	for _, g := range s.All() {
		if err := s.startGroup(g); err != nil {
			return err
		}
		first = first || !g.begin.Started
	}
	if !first {
		return nil
	}
	return s.Dir.UpdateIdentity(func(id *datadir.Identity) {
		id.Started = true
		for i := range id.Added {
			id.Added[i].Started = true
		}
	})
}

// startGroup starts the replica of g, if its log continues its store.
func (s *Set) startGroup(g *Group) error {
	check := func(log *raftlog.Log) error {
		if err := s.storeConfig().CheckLog(g.begin, g.store, log); err != nil {
			return err
		}
		last, err := lastCommitted(log)
		g.replayEnd = max(last, log.SnapshotApplied())
		return err
	}
	if err := s.Host.StartGroup(g.begin, check, g.NewStateMachine, g.CountSkipped); err != nil {
		return err
	}
	g.Attach(s.Host)
	s.setRunning(g, s.Life.Reached(lifecycle.Serving))
	return nil
}

// Start starts the background work of all groups, which runs until ctx ends.
func (s *Set) Start(ctx context.Context) {
	s.runReplica(ctx, s.Meta)
	for _, g := range s.All() {
		s.runGroup(ctx, g)
	}
	s.wg.Go(func() { s.Keys.RunMerger(ctx) })
	s.wg.Go(func() { raftgroup.Reclaim(ctx, s.raftGroups, s.Disk, s.Log) })
	s.wg.Go(func() { s.watchRefusals(ctx) })
	s.wg.Go(func() { s.askWhileCatchingUp(ctx) })
	s.wg.Go(func() { s.gainGroups(ctx) })
	s.wg.Go(func() { s.watchQuorum(ctx) })
}

// runGroup starts the background work of a group, which runs until ctx ends.
func (s *Set) runGroup(ctx context.Context, g *Group) {
	s.runReplica(ctx, g.Replica)
	s.wg.Go(func() { g.Run(ctx, s.Now) })
	if g.V3 != nil {
		s.v3.Store(g.V3)
		s.wg.Go(func() { g.V3.Run(ctx) })
	} else {
		s.wg.Go(func() { g.sweeper.Run(ctx) })
	}
}

// runReplica is the part of runGroup that the meta group needs too.
func (s *Set) runReplica(ctx context.Context, r *replica.Replica) {
	reconciler := membership.Reconciler{Manager: s.Members, Group: r, ElectionTimeout: s.Meta.ElectionTimeout}
	s.wg.Go(func() { reconciler.Run(ctx) })
	s.wg.Go(func() { leadership.CampaignIfAlone(ctx, r, s.Members.Transport) })
	s.wg.Go(func() { leadership.Follow(ctx, r, s.Members.State) })
}
