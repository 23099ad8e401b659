package groupset

import (
	"context"
	"fmt"
	"io"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/sweeper"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// OpenStores opens the store of every group, and sets up Disk and Keys.
func (s *Set) OpenStores(ctx context.Context) (err error) {
	s.Disk = datadir.NewDiskSpace(s.Dir.Lock, s.storeCount(), s.halt, s.Log)
	s.Keys.Disk, s.Keys.WatchReader = s.Disk, s.WatchReader
	s.Keys.ClusterVersion = func() int { return s.Members.State.ClusterVersion() }
	check := s.Disk.Check
	if s.Dir.Identity.Started {
		check = s.Disk.CheckRestart
	}
	if err := check(); err != nil {
		return err
	}
	if _, s.diskSize, err = datadir.FreeSpace(s.Dir.Path); err != nil {
		return err
	}
	for _, r := range s.Dir.Identity.StoreReplicas() {
		if r.Kind == groupid.TreeKind {
			err = s.openKeyGroup(ctx, r)
		} else {
			_, err = s.openV3Group(ctx, r)
		}
		if err != nil {
			return fmt.Errorf("cluster: group %s: %w", r.Name(), err)
		}
	}
	s.Keys.MergeGroups(s.tailBytes(1))
	return nil
}

// storeCount returns the number of stores that the member has, or will have when its cluster has gained
// the v3 group. They share the disk.
func (s *Set) storeCount() int { return s.Dir.Identity.Groups + 1 }

func (s *Set) openKeyGroup(ctx context.Context, r datadir.Replica) error {
	st, err := groupstore.OpenOrRebuild(ctx, s.storeConfig(), r, s.storePeers(r), store.Open)
	if err != nil {
		return err
	}
	g := s.Keys.AddGroup(s.groupConfig(r), st, s.tailBytes(s.Dir.Identity.Groups))
	s.add(&Group{Group: g.Group, begin: r, store: st, CheckEntry: s.Keys.CheckEntry, sweeper: sweeper.New(s.Keys, g)})
	return nil
}

func (s *Set) openV3Group(ctx context.Context, r datadir.Replica) (*Group, error) {
	if err := r.CheckKind(); err != nil {
		return nil, err
	}
	m, err := groupstore.OpenOrRebuild(ctx, s.storeConfig(), r, s.storePeers(r), v3group.Open)
	if err != nil {
		return nil, err
	}
	g := &Group{begin: r, store: m, CheckEntry: m.CheckEntry}
	m.Config = s.v3Config(g)
	g.Group = m.NewGroup(s.groupConfig(r))
	g.V3 = m.Group
	s.add(g)
	return g, nil
}

// v3Config completes V3Config for g.
func (s *Set) v3Config(g *Group) v3group.Config {
	c, id := s.V3Config, s.Dir.Identity
	c.ClusterID, c.TailBytes, c.Disk, c.DiskBytes = id.ClusterID, s.tailBytes(1), s.Disk, int64(s.diskSize)
	c.Alone = func() (bool, <-chan struct{}) { return s.Members.State.OnlyMember(id.MemberID) }
	c.Position = func() int { return s.Members.State.Position(id.MemberID) }
	c.Admit, c.ClusterVersion = s.Members.CheckStaying, s.Members.State.ClusterVersion
	c.StoreBytes = func() int64 { return s.StoreBytes(g) }
	c.DefragmentV2 = s.defragmentV2
	c.ExcessBytes, c.WatchReader = s.excessBytes, s.WatchReader
	c.QuorumRoom = func(ctx context.Context, own int64) int64 { return s.quorumRoom(ctx, g, own) }
	return c
}

func (s *Set) groupConfig(r datadir.Replica) raftgroup.Config {
	return raftgroup.Config{
		Replica:   replica.New(r.Entry, s.Meta.Config),
		Auth:      s.Auth,
		BootCount: s.Dir.Identity.Boots,
		Lineage:   r.Lineage,
		LogBytes:  raftgroup.LogBytes(s.storeCount(), s.diskSize),

		LongAdvances:   func() bool { return s.Members.State.ClusterVersion() >= formats.ClusterRetention },
		MergedRenewals: func() bool { return s.Members.State.ClusterVersion() >= formats.ClusterForget },
		LogEntries:     s.SnapshotCount,
		DroppableLog:   func(limit uint64) uint64 { return s.droppableLog(s.ByShard(r.Shard), limit) },
		Installing:     func() (io.Writer, func(bool)) { return s.beginInstall(r.Entry) },
		HistoryBytes:   raftgroup.HistoryBytes(s.Dir.Identity.Groups, s.diskSize),
		ExcessBytes:    s.excessBytes,

		Halt:    func(err error) error { return s.haltGroup(r.Name(), err) },
		Latency: raftgroup.Latency{Proposal: s.Latency.Proposal, Apply: s.Latency.Apply, Snapshot: s.Latency.Snapshot},
		Log:     s.Log.With().Any("group", r.Label()).Logger(),
	}
}

func (s *Set) storePeers(r datadir.Replica) groupstore.Peers {
	return groupstore.Peers{Transport: storeFetcher{s, r.Entry}, URLs: s.RebuildFrom}
}

func (s *Set) storeConfig() *groupstore.Config {
	return &groupstore.Config{
		DataDir: s.Dir.Path, Identity: s.Dir.Identity, EventHistory: s.EventHistory,
		MemoryLimit: s.MemoryLimit, BeforeWrite: s.Disk.BeforeWrite, Headroom: s.Disk.Room, StoreRoom: s.Disk.StoreRoom,
		Logger: s.Logger, ReplaceOutdated: s.ReplaceOutdated && !s.Life.Reached(lifecycle.OpeningLog),
		Lasting: &store.LastingOptions{
			Age:     s.KeepVersions,
			Bytes:   raftgroup.HistoryBytes(s.Dir.Identity.Groups, s.diskSize) / 8, // their journal takes up to three times as much
			Skip:    []string{coord.LocksDir, coord.ElectionsDir, coord.BarriersDir, coord.QueuesDir, coord.TopicsDir, service.Dir},
			Details: func() bool { return s.Members.State.ClusterVersion() >= formats.ClusterForget },
			Durable: func() bool { return s.Members.State.ClusterVersion() >= formats.ClusterRetention },

			InLayout: coord.FitsLayout,
		},
	}
}
