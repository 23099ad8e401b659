package cluster

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/metrics"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
)

// Status is this member's view of itself and its cluster.
type Status struct {
	ClusterID   uint64
	ID          uint64
	Name        string
	Leader      uint64 // leader of the first key group, 0 if unknown
	LeaderSince time.Time
	Term        uint64
	StartTime   time.Time
	ClosedIndex uint64
	Watchers    int
	Meta        MetaStatus
	Groups      []GroupStatus
	Added       []AddedStatus
	Upgrade     UpgradeStatus

	// Replication traffic, summed over all groups.
	AppendsReceived, AppendsSent peer.Flow
	Followers                    []Follower
}

// MetaStatus is one replica's view of the meta group, which holds the table of members.
type MetaStatus struct {
	Leader uint64 // member id, 0 if unknown
	Term   uint64
	Voters []uint64 // as in GroupStatus
}

// GroupStatus is one replica's view of its key group.
type GroupStatus struct {
	Group     int
	Leader    uint64 // member id, 0 if unknown
	Term      uint64
	RaftIndex uint64   // applied here
	Index     uint64   // frontier here
	Hash      uint64   // running hash of everything applied up to RaftIndex
	Skipped   uint64   // always 0: a member stops at a log entry that it cannot read
	Voters    []uint64 // the members that make the group's quorums, ascending, as far as applied here
	Keys      store.Stats

	StoreBytes int64 // disk space of the store, up to a second old
}

// AddedStatus is one replica's view of a group that the cluster has gained. See GroupStatus.
type AddedStatus struct {
	Kind       string
	Leader     uint64
	Term       uint64
	RaftIndex  uint64
	Hash       uint64
	Voters     []uint64
	StoreBytes int64
}

// Follower holds the statistics of replication to one other member.
type Follower struct {
	ID uint64
	peer.Appends
}

// Status reports on this member and its replicas, from local state. It also works after Close.
func (n *Node) Status() Status {
	leader, term, _ := n.keys.Groups[0].Leader()
	s := Status{
		ClusterID: n.id.ClusterID, ID: n.id.MemberID, Name: n.cfg.Name,
		Leader: leader, LeaderSince: n.keys.Groups[0].LeaderInfo().Since, Term: term, StartTime: n.started,
		Upgrade: n.upgrader.Status(),
	}
	s.AppendsReceived, s.AppendsSent = n.transport.AppendFlows()
	for _, m := range n.meta.Members() {
		if m.ID != n.id.MemberID {
			s.Followers = append(s.Followers, Follower{m.ID, n.transport.AppendsTo(m.ID)})
		}
	}
	voters := replica.VotersByShard(n.nh)
	leader, term, _ = n.metaGroup.Leader()
	s.Meta = MetaStatus{Leader: leader, Term: term, Voters: voters[catalog.MetaShard]}
	for _, g := range n.keys.Groups {
		leader, term, _ := g.Leader()
		raftIndex, index, hash := g.Store.Digest()
		s.Groups = append(s.Groups, GroupStatus{
			Group: g.ID, Leader: leader, Term: term, RaftIndex: raftIndex, Index: index, Hash: hash,
			Voters: voters[g.Shard], Keys: g.Store.Stats(), StoreBytes: n.storeBytes(g.Shard),
		})
		s.ClosedIndex = index
	}
	groups, _ := n.groups.running()
	for _, g := range groups[len(n.keys.Groups):] {
		leader, term, _ := g.Leader()
		raftIndex, _, hash := g.machine.Digest()
		s.Added = append(s.Added, AddedStatus{
			Kind: g.Name(), Leader: leader, Term: term, RaftIndex: raftIndex, Hash: hash, Voters: voters[g.Shard], StoreBytes: n.storeBytes(g.Shard),
		})
	}
	for _, hub := range n.keys.Hubs() {
		s.Watchers += hub.Watchers()
	}
	if n.keys.Sharded() {
		s.ClosedIndex = n.keys.ClosedIndex()
	}
	return s
}

// Healthy returns nil if a quorum of every group answered just now.
func (n *Node) Healthy(ctx context.Context) error {
	return replica.ReadIndexAll(ctx, n.replicas())
}

// CaughtUp reports whether the member has caught up with its cluster since it started.
func (n *Node) CaughtUp() bool { return n.life.Reached(lifecycle.Serving) }

func (n *Node) storeBytes(shard uint64) int64 {
	g := n.groups.byShard(shard)
	return g.usage.Bytes(datadir.StoreDir(n.cfg.DataDir, g.Entry))
}

// Metrics returns the collector of this member's metrics, which docs/monitoring.md lists. A scrape
// does not wait for other members.
func (n *Node) Metrics() prometheus.Collector {
	source := &metrics.Source{
		ClusterID: n.id.ClusterID, Name: n.cfg.Name,
		Meta: n.metaGroup, Replicas: n.replicas, Keys: n.keys, Flat: n.flat.Load, Transport: n.transport, Latencies: n.latency,
		Members: n.meta, Position: n.peerHandler.Position, Disk: n.diskMetrics,
	}
	return prometheus.CollectorFunc(source.Collect)
}

func (n *Node) diskMetrics() metrics.Disk {
	d := metrics.Disk{RaftLog: n.raftUsage.Bytes(datadir.RaftDir(n.cfg.DataDir)), ReadOnly: n.ReadOnly()}
	for _, g := range n.keys.Groups {
		d.Stores = append(d.Stores, n.storeBytes(g.Shard))
	}
	d.Free, d.Size, d.Err = datadir.FreeSpace(n.cfg.DataDir)
	d.Required = datadir.LowWater(n.storeCount(), d.Size)
	return d
}
