package cluster

import (
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupstore"
	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// startRaft opens the raft log and starts a replica of every group.
func (n *Node) startRaft() (err error) {
	n.cfg.reportWaiting("it reads its raft log")
	n.nh, err = raftlog.Open(raftlog.Config{
		DataDir:       n.cfg.DataDir,
		Identity:      n.id,
		Transport:     n.transport,
		Listener:      replica.LeaderListener(n.raftGroups()),
		Timing:        n.cfg.timing(),
		SnapshotCount: n.cfg.SnapshotCount,
		MemtableBytes: n.cfg.logMemtableBytes(),
		QueueBytes:    n.cfg.raftQueueBytes(),
		Applied:       func(group int) uint64 { return n.keys.Groups[group].Store.Applied() },
		BeforeWrite:   n.space.BeforeWrite,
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
	for _, g := range n.keys.Groups {
		if err := n.startKeyGroup(g); err != nil {
			return err
		}
	}
	if n.id.Started {
		return nil
	}
	n.id.Started = true
	return n.id.Save(n.cfg.DataDir)
}

// startKeyGroup starts the replica of g, if its log continues its store.
func (n *Node) startKeyGroup(g *keyspace.Group) error {
	log, err := n.nh.ReadLog(g.Shard)
	if err != nil {
		return err
	}
	if err := n.storeConfig().CheckLog(g.ID, g.Store, log); err != nil {
		return err
	}
	if err := n.nh.StartKeyGroup(g.ID, g.NewStateMachine); err != nil {
		return err
	}
	g.Attach(n.nh)
	return nil
}

func (n *Node) storeConfig() *groupstore.Config {
	return &groupstore.Config{
		DataDir: n.cfg.DataDir, Identity: n.id, EventHistory: n.cfg.EventHistory,
		MemoryLimit: n.cfg.MemoryLimit, BeforeWrite: n.space.BeforeWrite, Headroom: n.space.Room, Logger: n.cfg.Logger,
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
