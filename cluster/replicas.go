package cluster

import (
	"fmt"

	"github.com/lni/dragonboat/v4"
	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// openLog opens the raft log.
func (n *Node) openLog() (timing, error) {
	useRaftLogger(n.cfg.Logger)
	if err := adoptHostName(datadir.RaftDir(n.cfg.DataDir)); err != nil {
		return timing{}, err
	}
	listener := replica.LeaderListener(n.raftGroups())
	t := newTiming(&n.cfg)
	var err error
	log := durableLogFactory{applied: n.appliedOnDisk, halt: n.halt, room: n.space.BeforeWrite, slow: &slowDisk{log: n.log, latency: n.latency.Fsync}}
	useRaftFiles()
	raftRooms.Store(raftRoomOf(n.cfg.DataDir), n.space.BeforeWrite)
	witnessed := &witnessedLogFactory{LogDBFactory: log, dir: datadir.RaftDir(n.cfg.DataDir)}
	if n.nh, err = newNodeHost(nodeHostConfig(&n.cfg, n.id, t, n.transport, witnessed, listener)); err != nil {
		return timing{}, n.logNotOpened(err)
	}
	n.raftLog = witnessed.made
	if n.life.Reached(lifecycle.OpeningLog) {
		n.takePanics()
	}
	return t, n.checkLogs(n.raftLog)
}

// startRaft starts a replica of every group.
func (n *Node) startRaft() error {
	n.cfg.reportWaiting("it reads its raft log")
	t, err := n.openLog()
	if err != nil {
		return err
	}
	n.life.Enter(lifecycle.StartingReplicas)
	if err := n.startMeta(t, n.meta.NewStateMachine); err != nil {
		return err
	}
	for _, g := range n.keys.Groups {
		if err := n.startGroup(g, t); err != nil {
			return err
		}
	}
	if !n.id.Started {
		n.id.Started = true
		return n.id.Save(n.cfg.DataDir)
	}
	return nil
}

func (n *Node) startMeta(t timing, machine sm.CreateStateMachineFunc) error {
	members, join, err := n.initialMembers(raftlog.MetaShard)
	if err != nil {
		return err
	}
	if err := n.nh.StartReplica(members, join, machine, shardConfig(&n.cfg, n.id, t, raftlog.MetaShard)); err != nil {
		return fmt.Errorf("cluster: start the meta group: %w", err)
	}
	n.metaGroup.Attach(n.nh)
	return nil
}

func (n *Node) startGroup(g *keyspace.Group, t timing) error {
	members, join, err := n.initialMembers(g.Shard)
	if err != nil {
		return err
	}
	if (members != nil || join) && g.Store.Applied() > 0 {
		return fmt.Errorf("cluster: group %d: the raft log in %s is gone but the store is not; %s", g.ID, n.cfg.DataDir, datadir.LossAdvice)
	}
	if err := n.checkStore(g, n.raftLog); err != nil {
		return err
	}
	if err := n.nh.StartOnDiskReplica(members, join, g.NewStateMachine, shardConfig(&n.cfg, n.id, t, g.Shard)); err != nil {
		return fmt.Errorf("cluster: start group %d: %w", g.ID, err)
	}
	// Dragonboat reports no error if the log ends before the index that the store has applied. It
	// would silently skip new entries up to that index (engine §0.4).
	logReader, err := n.nh.GetLogReader(g.Shard)
	if err != nil {
		return fmt.Errorf("cluster: group %d: %w", g.ID, err)
	}
	if _, last := logReader.GetRange(); last < g.Store.Applied() && !n.rebuiltAt(g) {
		return fmt.Errorf("cluster: group %d: the raft log in %s ends at %d, behind the store at %d: the directory was rolled back or damaged; %s",
			g.ID, n.cfg.DataDir, last, g.Store.Applied(), datadir.LossAdvice)
	}
	g.Attach(n.nh)
	return nil
}

// initialMembers returns the arguments that start a replica: the founders for a new cluster, join
// for a new member, and neither for a restart.
func (n *Node) initialMembers(shard uint64) (members map[uint64]dragonboat.Target, join bool, err error) {
	switch {
	case n.nh.HasNodeInfo(shard, n.id.MemberID):
		return nil, false, nil
	case n.id.Started:
		return nil, false, fmt.Errorf("cluster: the raft log in %s is gone; %s", n.cfg.DataDir, datadir.LossAdvice)
	case n.id.Joined:
		return nil, true, nil
	}
	members = make(map[uint64]dragonboat.Target)
	for _, m := range n.id.Members {
		members[m.ID] = peer.Target(m.ID)
	}
	return members, false, nil
}

// appliedOnDisk returns the raft index up to which the store of a shard is durable.
func (n *Node) appliedOnDisk(shard uint64) uint64 {
	for _, g := range n.keys.Groups {
		if g.Shard == shard {
			return g.Store.Applied()
		}
	}
	return 0 // the meta group has its state in memory
}
