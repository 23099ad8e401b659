package cluster

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/metrics"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/origin"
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
	Origin      origin.Origin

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

// UpgradeStatus is one member's view of the cluster's version, which says what its members may store
// and send. It rises by itself when all members support a newer one.
type UpgradeStatus = upgrade.Status

// Follower holds the statistics of replication to one other member.
type Follower struct {
	ID uint64
	peer.Appends
}

// Status reports on this member and its replicas, from local state. It also works after Close.
func (n *Node) Status() Status {
	leader, term, _ := n.keys.Groups[0].Leader()
	s := Status{
		ClusterID: n.members.Identity.ClusterID, ID: n.members.Identity.MemberID, Name: n.cfg.Name,
		Leader: leader, LeaderSince: n.keys.Groups[0].LeaderInfo().Since, Term: n.groups.Meta.Offset.Term(term), StartTime: n.parts.Started,
		Upgrade: n.parts.Upgrader.Status(), Origin: n.members.Directory.Origin(),
	}
	s.AppendsReceived, s.AppendsSent = n.members.Transport.AppendFlows()
	for _, m := range n.members.State.Members() {
		if m.ID != n.members.Identity.MemberID {
			s.Followers = append(s.Followers, Follower{m.ID, n.members.Transport.AppendsTo(m.ID)})
		}
	}
	voters := replica.VotersByShard(n.groups.Host)
	leader, term, _ = n.groups.Meta.Leader()
	s.Meta = MetaStatus{Leader: leader, Term: n.groups.Meta.Offset.Term(term), Voters: voters[groupid.MetaShard]}
	groups, _ := n.groups.Running()
	for _, g := range n.keys.Groups {
		leader, term, _ := g.Leader()
		raftIndex, index, hash := g.Store.Digest()
		s.Groups = append(s.Groups, GroupStatus{
			Group: g.ID, Leader: leader, Term: n.groups.Meta.Offset.Term(term), RaftIndex: raftIndex, Index: index, Hash: hash,
			Voters: voters[g.Shard], Keys: g.Store.Stats(), StoreBytes: n.groups.StoreBytes(groups[g.ID]),
		})
		s.ClosedIndex = index
	}
	for _, g := range groups[len(n.keys.Groups):] {
		leader, term, _ := g.Leader()
		raftIndex, _, hash := g.V3.Store.Digest()
		s.Added = append(s.Added, AddedStatus{
			Kind: g.Name(), Leader: leader, Term: n.groups.Meta.Offset.Term(term), RaftIndex: raftIndex, Hash: hash, Voters: voters[g.Shard], StoreBytes: n.groups.StoreBytes(g),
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

// Healthy returns nil if a quorum of every group responded just now.
func (n *Node) Healthy(ctx context.Context) error {
	return replica.ReadIndexAll(ctx, n.groups.Replicas())
}

// CatchUp returns nil once this member has applied all that was committed before the call. It waits for at least
// patience, even if a client's request would have timed out by then.
func (n *Node) CatchUp(ctx context.Context, patience time.Duration) error {
	return replica.ReadIndexAllWithin(ctx, n.groups.Replicas(), patience)
}

// Leaving reports whether the removal of this member has begun. It takes no writes from then on.
func (n *Node) Leaving() bool { return n.members.CheckStaying() != nil }

// CaughtUp reports whether the member has caught up with its cluster since it started.
func (n *Node) CaughtUp() bool { return n.parts.Life.Reached(lifecycle.Serving) }

// Metrics returns the collector of this member's metrics, which docs/monitoring.md lists. A scrape
// does not wait for other members.
func (n *Node) Metrics() prometheus.Collector {
	source := &metrics.Source{
		ClusterID: n.members.Identity.ClusterID, Name: n.cfg.Name,
		Meta: n.groups.Meta, Replicas: n.groups.Replicas, Keys: n.keys, V3: n.groups.V3, Transport: n.members.Transport,
		Transfers: &n.groups.Transfers, Behind: n.groups.Behind, LacksRoom: n.groups.LacksRoom, Restarts: n.parts.Restarts.Recent,
		Latencies: n.groups.Latency, Members: n.members.State, Position: n.groups.Host.Position, Disk: n.groups.DiskMetrics,
		Differs: n.parts.Peers.Hashes.Differs, Reaches: n.parts.Monitor.Reaches, Ranks: n.members.Dialer.Ranks,
		DNSOutage: n.members.Dialer.LastAddresses.InUse, Leftover: n.parts.Monitor.Leftover,
	}
	return prometheus.CollectorFunc(source.Collect)
}

// ErrNotServing means that a member gives no report, because it has not called ServeReports yet.
var ErrNotServing = peer.ErrNotServing

// ServeReports sets what this member tells another that calls FetchReport. report may be called concurrently.
func (n *Node) ServeReports(report func(context.Context) []byte) { n.parts.Peers.ServeReports(report) }

// FetchReport asks another member over its peer port how it is. It needs no quorum.
func (n *Node) FetchReport(ctx context.Context, member uint64) ([]byte, error) {
	return n.members.Transport.FetchReport(ctx, member)
}
