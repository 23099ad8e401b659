// Package metrics exports the state of a member to Prometheus. docs/monitoring.md lists the metrics.
package metrics

import (
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/cluster/leadrank"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/watch"
	"github.com/witan-kv/witan/watch/flatwatch"
)

// Latencies are the histograms of a member, shared by its groups. They are updated at most once per
// log entry, not per command. All other metrics are read from the state of the member at a scrape.
type Latencies struct {
	Proposal, Apply, Fsync, Snapshot prometheus.Histogram

	roundTrips *prometheus.HistogramVec // by peer
}

// rankedSyncs is a histogram of syncs that also feeds the ranking of leaders.
type rankedSyncs struct {
	prometheus.Histogram
	ranks *leadrank.Table
}

func (h rankedSyncs) Observe(seconds float64) {
	h.Histogram.Observe(seconds)
	h.ranks.ObserveSync(time.Duration(seconds * float64(time.Second)))
}

// NewLatencies returns empty histograms. Fsync passes its observations on to ranks.
func NewLatencies(ranks *leadrank.Table) Latencies {
	options := func(name, help string) prometheus.HistogramOpts {
		return prometheus.HistogramOpts{Name: name, Help: help, Buckets: prometheus.ExponentialBuckets(0.000125, 2, 17)} // up to 8 s
	}
	histogram := func(name, help string) prometheus.Histogram { return prometheus.NewHistogram(options(name, help)) }
	return Latencies{
		Proposal: histogram("witan_proposal_duration_seconds", "Time until a batch of proposals is applied on this member, or fails."),
		Apply:    histogram("witan_apply_duration_seconds", "Time to apply a batch of committed entries and pass their events to watchers."),
		Fsync:    rankedSyncs{histogram("witan_raft_log_fsync_duration_seconds", "Time of a write to the raft log, with its fsync."), ranks},
		Snapshot: histogram("witan_snapshot_duration_seconds", "Time to flush a store for a raft snapshot."),

		roundTrips: prometheus.NewHistogramVec(
			options("witan_peer_round_trip_seconds", "Time from a heartbeat of this member to the peer's response."), []string{"peer_id"}),
	}
}

// ObserveRoundTrip is a peer.Config.RoundTrip.
func (l Latencies) ObserveRoundTrip(member uint64, took time.Duration) {
	l.roundTripsTo(member).Observe(took.Seconds())
}

func (l Latencies) roundTripsTo(member uint64) prometheus.Histogram {
	return l.roundTrips.WithLabelValues(peer.Target(member)).(prometheus.Histogram)
}

// Source is the member whose metrics are collected. All fields are required, and the functions must
// be safe for concurrent use.
type Source struct {
	ClusterID uint64
	Name      string
	Meta      *replica.Replica
	Replicas  func() []*replica.Replica // of all groups
	Keys      *v2groups.Keyspace
	V3        func() *v3group.Group // nil while the member has none
	Transport *peer.Transport
	Latencies Latencies
	Ranks     *leadrank.Table
	Leftover  func() healthlog.Leftover
	DNSOutage func(peerURL string) bool

	Members  *membership.State
	Position func(shard uint64) (peer.Position, bool) // in the raft log
	Disk     func() Disk
	Restarts func() int

	Transfers *catchup.Transfers
	LacksRoom func(member uint64) bool             // for a snapshot
	Behind    func(member uint64) (entries uint64) // after a snapshot
	Differs   func(member uint64) bool
	Reaches   func(member uint64) bool
}

// Disk describes the data directory. Sizes are in bytes.
type Disk struct {
	RaftLog  int64
	Stores   []int64 // by group
	ReadOnly bool

	Free, Size, Required uint64
	Err                  error // if not nil, Free, Size and Required are unknown
}

// Collect sends all metrics, as a prometheus.CollectorFunc. It reads only local state.
func (m *Source) Collect(out chan<- prometheus.Metric) {
	s, disk := samples{out: out}, m.Disk()
	m.collectMembers(s)
	m.collectTransfers(s)
	m.collectLeaders(s)
	m.collectWatchers(s)
	collectDisk(s, disk)
	for _, g := range m.Keys.Groups {
		s := s.with("group", g.Name())
		m.collectGroup(s, g.Group, disk.Stores[g.ID], g.Proposer.Stats())
		collectTree(s, g)
	}
	if space := m.V3(); space != nil {
		status := space.Status()
		m.collectGroup(s.with("group", space.Group.Name()), space.Group, status.DbSize, space.Proposer.Stats())
		collectV3(s, space, status)
	}
	out <- m.Latencies.Proposal
	out <- m.Latencies.Apply
	out <- m.Latencies.Fsync
	out <- m.Latencies.Snapshot
}

func collectDisk(s samples, d Disk) {
	s.gauge("witan_raft_log_size_bytes", "Disk space of the raft log of all groups.", float64(d.RaftLog))
	s.flag("witan_read_only", "Whether writes are refused because the disk is nearly full.", d.ReadOnly)
	if d.Err != nil {
		return // the member is about to halt for the same error
	}
	s.gauge("witan_disk_free_bytes", "Free space on the disk of the data directory.", float64(d.Free))
	s.gauge("witan_disk_size_bytes", "Size of the disk of the data directory.", float64(d.Size))
	s.gauge("witan_disk_required_bytes", "Free space below which writes are refused.", float64(d.Required))
}

func (m *Source) collectMembers(s samples) {
	s.with("name", m.Name).with("member_id", peer.Target(m.Meta.Self)).with("cluster_id", peer.Target(m.ClusterID)).
		flag("witan_member_info", "Always 1 once the member has started. The labels name it.", true)
	s.gauge("witan_recent_restarts", "Restarts of this member in the last 30 minutes.", float64(m.Restarts()))
	s.gauge("witan_initial_cluster_ignored", "1 if data from an earlier start may keep this member out of the cluster that its flags list, 2 if that is likely.", float64(m.Leftover()))
	members := m.Members.Members()
	s.gauge("witan_members", "Members of the cluster.", float64(len(members)))
	self, _ := m.Members.Record(m.Meta.Self)
	s.flag("witan_is_leaving", "Whether the removal of this member has begun.", self.Leaving)
	s.flag("witan_is_learner", "Whether this member is a learner, which does not vote.", m.Members.IsLearner(m.Meta.Self))
	for _, other := range members {
		if other.ID == m.Meta.Self {
			continue
		}
		s := s.with("peer", other.Name).with("peer_id", peer.Target(other.ID))
		appends, traffic := m.Transport.AppendsTo(other.ID), m.Transport.TrafficWith(other.ID)
		s.flag("witan_peer_up", "Whether this member hears from the peer.", m.Reaches(other.ID))
		if link := m.Transport.Link(other.ID); link.DialErr != nil {
			s.with("reason", healthlog.PublicReason(link.DialErr)).with("connected", strconv.FormatBool(link.Err == nil)).
				flag("witan_peer_connect_error", "1 while new connections to the peer fail. The label connected says whether open connections still work.", true)
		}
		s.flag("witan_peer_stalls", "Whether connections to the peer open but keep timing out, as they do if large packets are lost.", m.Transport.Link(other.ID).Stalls)
		s.flag("witan_peer_dns_outage", "Whether the peer is reached at a remembered address, because DNS does not lead to it.", slices.ContainsFunc(other.PeerURLs, m.DNSOutage))
		s.flag("witan_peer_data_differs", "Whether the last comparison found different data on the peer.", m.Differs(other.ID))
		s.counter("witan_peer_appends_total", "Messages with log entries sent to the peer.", appends.Sent)
		s.counter("witan_peer_appends_failed_total", "Messages with log entries that could not be sent to the peer.", appends.Failed)
		s.counter("witan_peer_sent_bytes_total", "Bytes of raft messages and snapshots sent to the peer.", traffic.SentBytes)
		s.counter("witan_peer_received_bytes_total", "Bytes of raft messages and snapshots received from the peer.", traffic.ReceivedBytes)
		s.counter("witan_peer_send_failures_total", "Raft messages of any kind that could not be sent to the peer.", traffic.Failed)
		s.gauge("witan_peer_catch_up_entries", "Log entries that the peer still lacks after a snapshot from this member.", float64(m.Behind(other.ID)))
		s.flag("witan_peer_snapshot_refused", "Whether the peer has refused its last snapshot for lack of disk space.", m.LacksRoom(other.ID))
		s.out <- m.Latencies.roundTripsTo(other.ID)
	}
}

func (m *Source) collectTransfers(s samples) {
	for _, p := range m.Transfers.Active() {
		s := s.with("group", p.Group.Name()).with("step", string(p.Step)).with("peer_id", peer.Target(p.Peer))
		s.gauge("witan_snapshot_transfer_bytes", "Progress of a snapshot that this member sends, receives or installs.", float64(p.Bytes))
		s.gauge("witan_snapshot_transfer_size_bytes", "Estimated size of that snapshot, or 0.", float64(p.Total))
	}
}

func (m *Source) collectLeaders(s samples) {
	all := true
	for _, g := range m.Replicas() {
		s := s.with("group", g.Name())
		leader, term, _ := g.Leader()
		all = all && leader != 0
		s.flag("witan_group_has_leader", "Whether this member knows a leader of the group.", leader != 0)
		s.flag("witan_group_is_leader", "Whether this member leads the group.", leader == m.Meta.Self)
		s.gauge("witan_group_term", "The raft term of the group.", float64(term))
		s.counter("witan_group_leader_changes_total", "New leaders that this member has seen.", g.LeaderInfo().Changes)
	}
	s.flag("witan_has_leader", "Whether this member knows a leader of every group.", all)
	s.gauge("witan_leader_priority", "This member's --leader-priority.", float64(m.Ranks.Priority()))
	s.gauge("witan_recent_sync_seconds", "Lower quartile of the syncs of the last 20 seconds, or 0 if there were too few.", m.Ranks.RecentSync().Seconds())
	var age, own, peers time.Duration
	if d, holds := m.Ranks.Demotion(); holds {
		age, own, peers = time.Since(d.At), d.Own, d.Peers
	}
	s.gauge("witan_slow_leader_age_seconds", "Time since this member gave its leadership away for a slow disk; 0 once it may lead again.", age.Seconds())
	s.gauge("witan_slow_leader_sync_seconds", "Time of this member's syncs at that moment, or 0.", own.Seconds())
	s.gauge("witan_slow_leader_peer_sync_seconds", "Time of its peers' syncs at that moment, or 0.", peers.Seconds())
}

func (m *Source) collectWatchers(s samples) {
	var total watch.Stats
	for _, h := range m.Keys.Hubs() {
		stats := h.Stats()
		total.Polls += stats.Polls
		total.Streams += stats.Streams
		total.Notified += stats.Notified
		total.Dropped += stats.Dropped
	}
	var flat flatwatch.Stats
	if space := m.V3(); space != nil {
		flat = space.Hub.Stats()
	}
	for kind, count := range map[string]int{"poll": total.Polls, "stream": total.Streams, "v3": flat.Streams} {
		s.with("kind", kind).gauge("witan_watchers", "Open watches.", float64(count))
	}
	s.counter("witan_watch_notifications_total", "Events queued for waiting watchers, once for each watcher.", total.Notified+flat.Notified)
	s.counter("witan_watchers_dropped_total", "Watches ended because the history could not supply their next event.", total.Dropped+flat.Dropped)
}

// collectGroup sends what every group with a store has.
func (m *Source) collectGroup(s samples, g *raftgroup.Group, diskBytes int64, proposals proposal.Stats) {
	at, _ := m.Position(g.Shard)
	_, applied := g.Store.Position()
	commit := max(at.Commit, applied) // the two are read at different moments
	s.gauge("witan_group_last_index", "The last position in the raft log.", float64(at.Last))
	s.gauge("witan_group_commit_index", "The last position in the raft log known to be committed.", float64(commit))
	s.gauge("witan_group_applied_index", "The position in the raft log of the last command applied.", float64(applied))
	s.gauge("witan_group_apply_lag_entries", "Committed entries after the last command applied.", float64(commit-applied))
	s.gauge("witan_store_size_bytes", "Disk space of the group's Badger database.", float64(diskBytes))
	s.counter("witan_proposals_total", "Commands proposed by this member.", proposals.Proposed)
	s.counter("witan_proposals_failed_total", "Proposals that timed out or were stopped.", proposals.Failed)
	s.gauge("witan_proposals_pending", "Proposals that wait for their result.", float64(proposals.Pending))
}

func collectTree(s samples, g *v2groups.Group) {
	stats := g.Store.Stats()
	for action, counts := range map[string][2]uint64{
		"get":              {stats.GetsSuccess, stats.GetsFail},
		"set":              {stats.SetsSuccess, stats.SetsFail},
		"create":           {stats.CreateSuccess, stats.CreateFail},
		"update":           {stats.UpdateSuccess, stats.UpdateFail},
		"delete":           {stats.DeleteSuccess, stats.DeleteFail},
		"compareAndSwap":   {stats.CompareAndSwapSuccess, stats.CompareAndSwapFail},
		"compareAndDelete": {stats.CompareAndDeleteSuccess, stats.CompareAndDeleteFail},
	} {
		for i, result := range []string{"success", "failure"} {
			s.with("action", action).with("result", result).counter("witan_store_operations_total", "Operations on this replica.", counts[i])
		}
	}
	_, timed := g.Store.Clock()
	events, oldest := g.Store.HistorySize()
	s.gauge("witan_group_index", "The index of the group, as in X-Etcd-Index.", float64(g.Store.Frontier()))
	s.gauge("witan_ttl_keys", "Keys and directories with a TTL.", float64(timed))
	s.counter("witan_ttl_expired_total", "Keys and directories that have expired.", stats.ExpireCount)
	s.counter("witan_events_total", "Events applied on this replica.", g.Hub.Stats().Published)
	s.counter("witan_versions_evicted_total", "Edits whose earlier value was dropped before --keep-versions, for lack of room.", g.Store.EvictedVersions())
	s.gauge("witan_history_events", "Events kept for watches.", float64(events))
	s.gauge("witan_history_oldest_index", "The index of the oldest event kept.", float64(oldest))
	live, history := g.Store.Sizes()
	s.gauge("witan_live_bytes", "Size of the current v2 keys and their version history, when last measured.", float64(live))
	s.gauge("witan_history_bytes", "Size of the events kept and of their old values, when last measured.", float64(history))
}

func collectV3(s samples, space *v3group.Group, status *pb.StatusResponse) {
	stats := space.Store.Stats()
	s.gauge("witan_v3_revision", "The present revision of the v3 keys.", float64(stats.Revision))
	s.gauge("witan_v3_compacted_revision", "The oldest revision that can be read.", float64(max(stats.Compacted, 0)))
	s.gauge("witan_v3_keys", "Keys of the v3 API.", float64(stats.Keys))
	s.gauge("witan_v3_leases", "Leases that have not ended.", float64(stats.Leases))
	s.gauge("witan_v3_live_bytes", "Size of the present v3 keys and values.", float64(stats.LiveBytes))
	s.gauge("witan_v3_history_bytes", "Size of the earlier versions that are not compacted.", float64(stats.HistoryBytes))
	s.gauge("witan_v3_used_bytes", "The part of the store's disk space that keys and history need.", float64(status.DbSizeInUse))
	s.gauge("witan_v3_quota_bytes", "The quota, or else the size to which the disk lets the store grow.", float64(status.DbSizeQuota))
	s.flag("witan_v3_no_space", "Whether the alarm NOSPACE refuses puts.", space.NoSpace())
	s.flag("witan_v3_corrupt", "Whether the alarm CORRUPT refuses writes.", space.Corrupt())
}
