package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/added"
	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/flatspace"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
)

// openStores opens the store of every group, and sets up n.groups and n.keys.
func (n *Node) openStores(ctx context.Context) (err error) {
	n.cfg.reportWaiting("it opens its stores")
	n.space = datadir.NewSpace(n.lock, n.storeCount(), n.halt, n.log)
	if err := n.space.Check(); err != nil {
		return err
	}
	if _, n.diskSize, err = datadir.FreeSpace(n.cfg.DataDir); err != nil {
		return err
	}
	for _, r := range n.id.StoreReplicas() {
		if r.Kind == catalog.TreeKind {
			err = n.openKeyGroup(ctx, r)
		} else {
			_, err = n.openAddedGroup(ctx, r)
		}
		if err != nil {
			return fmt.Errorf("cluster: group %s: %w", r.Name(), err)
		}
	}
	n.keys.MergeGroups(n.cfg.tailBytes(1))
	return nil
}

// storeCount returns the number of stores that the member has, or will have when its cluster has gained
// all groups. They share the disk.
func (n *Node) storeCount() int { return n.id.Groups + len(added.Kinds) }

func (n *Node) openKeyGroup(ctx context.Context, r datadir.Replica) error {
	st, err := groupstore.OpenOrRebuild(ctx, n.storeConfig(), r, n.storePeers(), store.Open)
	if err != nil {
		return err
	}
	g := n.keys.AddGroup(n.groupConfig(r), st, n.cfg.tailBytes(n.id.Groups))
	n.groups.add(&group{Group: g.Group, begin: r, store: st, checkEntry: n.keys.CheckEntry})
	return nil
}

func (n *Node) openAddedGroup(ctx context.Context, r datadir.Replica) (*group, error) {
	kind, err := added.Find(r.Kind)
	if err != nil {
		return nil, err
	}
	m, err := groupstore.OpenOrRebuild(ctx, n.storeConfig(), r, n.storePeers(), kind.Open)
	if err != nil {
		return nil, err
	}
	flat, isFlat := m.(*flatspace.Machine)
	if isFlat {
		flat.Config = n.flatConfig(r)
	}
	g := &group{Group: m.NewGroup(n.groupConfig(r)), begin: r, store: m, checkEntry: m.CheckEntry, machine: m}
	if isFlat {
		g.space = flat.Space
	}
	n.groups.add(g)
	return g, nil
}

func (n *Node) groupConfig(r datadir.Replica) raftgroup.Config {
	return raftgroup.Config{
		Replica:   replica.New(r.Entry, n.metaGroup.Config),
		Auth:      n.authLease,
		BootCount: n.id.Boots,
		Lineage:   r.Lineage,
		LogBytes:  raftgroup.LogBytes(n.storeCount(), n.diskSize),

		HistoryBytes: raftgroup.HistoryBytes(n.id.Groups, n.diskSize),

		Halt:    func(err error) error { return n.haltGroup(r.Name(), err) },
		Latency: raftgroup.Latency{Proposal: n.latency.Proposal, Apply: n.latency.Apply, Snapshot: n.latency.Snapshot},
		Log:     n.log.With().Any("group", r.Label()).Logger(),
	}
}

// startRaft opens the raft log and starts a replica of every group.
func (n *Node) startRaft() (err error) {
	n.cfg.reportWaiting("it reads its raft log")
	n.nh, err = raftlog.Open(raftlog.Config{
		DataDir:       n.cfg.DataDir,
		Identity:      n.id,
		Transport:     n.transport,
		Listener:      replica.LeaderListener(n.replicaOf),
		Timing:        n.cfg.timing(),
		SnapshotCount: n.cfg.SnapshotCount,
		MemtableBytes: n.cfg.logMemtableBytes(),
		QueueBytes:    n.cfg.raftQueueBytes(),
		Applied:       func(shard uint64) uint64 { return n.groups.byShard(shard).store.Applied() },
		BeforeWrite:   n.space.BeforeWrite,
		SyncDelay:     n.cfg.SyncDelay,
		Halt:          n.halt,
		Latency:       n.latency.Fsync,
		Logger:        n.cfg.Logger,
	})
	if err != nil {
		return err
	}
	n.nh.HaltOnPanic(func() bool { return n.life.Reached(lifecycle.Serving) })
	if err := n.nh.Verify(); err != nil {
		return err
	}
	if err := n.recallFounding(); err != nil {
		return err
	}
	n.peerHandler.host = n.nh
	n.life.Enter(lifecycle.StartingReplicas)
	if err := n.nh.StartMetaGroup(n.meta.HaltingStateMachine(n.halt)); err != nil {
		return err
	}
	n.metaGroup.Attach(n.nh)
	first := false
	for _, g := range n.groups.all() {
		if err := n.startGroup(g); err != nil {
			return err
		}
		first = first || !g.begin.Started
	}
	if !first {
		return nil
	}
	return n.updateIdentity(func(id *datadir.Identity) {
		id.Started = true
		for i := range id.Added {
			id.Added[i].Started = true
		}
	})
}

// startGroup starts the replica of g, if its log continues its store.
func (n *Node) startGroup(g *group) error {
	check := func(log *raftlog.Log) error { return n.storeConfig().CheckLog(g.begin, g.store, log) }
	if err := n.nh.StartGroup(g.begin, check, g.NewStateMachine); err != nil {
		return err
	}
	g.Attach(n.nh)
	n.groups.setRunning(g, n.life.Reached(lifecycle.Serving))
	return nil
}

// runGroup starts the background work of a group, which runs until ctx ends.
func (n *Node) runGroup(ctx context.Context, g *group) {
	n.runReplica(ctx, g.Replica)
	n.wg.Go(func() { g.Run(ctx, n.cfg.Now) })
	if g.space != nil {
		n.flat.Store(g.space)
		n.wg.Go(func() { g.space.Run(ctx) })
	}
}

// runReplica is the part of runGroup that the meta group needs too.
func (n *Node) runReplica(ctx context.Context, r *replica.Replica) {
	reconciler := membership.Reconciler{Manager: n.members, Group: r, ElectionTimeout: n.cfg.ElectionTimeout}
	n.wg.Go(func() { reconciler.Run(ctx) })
	n.wg.Go(func() { leadership.CampaignIfAlone(ctx, r, n.transport) })
	n.wg.Go(func() { leadership.Follow(ctx, r, n.meta) })
}

func (n *Node) storePeers() groupstore.Peers {
	return groupstore.Peers{Transport: n.transport, URLs: rebuildSources(&n.cfg, n.id)}
}

func (n *Node) storeConfig() *groupstore.Config {
	return &groupstore.Config{
		DataDir: n.cfg.DataDir, Identity: n.id, EventHistory: n.cfg.EventHistory,
		MemoryLimit: n.cfg.MemoryLimit, BeforeWrite: n.space.BeforeWrite, Headroom: n.space.Room, StoreRoom: n.space.StoreRoom,
		Logger: n.cfg.Logger, ReplaceOutdated: n.replaceOutdated && !n.life.Reached(lifecycle.OpeningLog),
	}
}

// rebuildSources returns the peer URLs at which to ask for a copy of a damaged store. The stores
// are opened before the member table is loaded, so the URLs come from the identity and the flags.
func rebuildSources(cfg *Config, id *datadir.Identity) []string {
	var urls []string
	add := func(more []string) {
		for _, u := range more {
			if !slices.Contains(urls, u) && !slices.Contains(cfg.AdvertisePeerURLs, u) {
				urls = append(urls, u)
			}
		}
	}
	for _, c := range id.Contacts {
		add(c.PeerURLs)
	}
	for _, p := range cfg.InitialCluster {
		add(p.URLs)
	}
	for _, m := range id.Members {
		if m.ID != id.MemberID {
			add(m.PeerURLs)
		}
	}
	return urls
}
