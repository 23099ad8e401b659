package cluster

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/watch"
)

// latencies are the histograms of a member, shared by its groups. They are
// updated once for a batch, not for each command. All other metrics are read
// from the member's state at a scrape.
type latencies struct {
	proposal, apply, fsync, snapshot prometheus.Histogram
}

func newLatencies() latencies {
	histogram := func(name, help string) prometheus.Histogram {
		return prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: name, Help: help, Buckets: prometheus.ExponentialBuckets(0.000125, 2, 17), // up to 8 s
		})
	}
	return latencies{
		proposal: histogram("witan_proposal_duration_seconds", "Time until a batch of proposals is applied on this member, or fails."),
		apply:    histogram("witan_apply_duration_seconds", "Time to apply a batch of committed entries and pass their events to watchers."),
		fsync:    histogram("witan_raft_log_fsync_duration_seconds", "Time of a write to the raft log, with its fsync."),
		snapshot: histogram("witan_snapshot_duration_seconds", "Time to flush a store for a raft snapshot."),
	}
}

// Metrics returns the collector of this member's metrics, which docs/monitoring.md
// lists. A scrape does not wait for other members.
func (n *Node) Metrics() prometheus.Collector {
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		s := samples{out: out}
		n.collectMembers(s)
		n.collectLeaders(s)
		n.collectDisk(s)
		n.collectWatchers(s)
		for _, g := range n.keys.Groups {
			s := s.with("group", strconv.Itoa(g.ID))
			n.collectLog(s, g)
			n.collectStore(s, g)
			collectProposals(s, g)
		}
		for _, h := range []prometheus.Histogram{n.latency.proposal, n.latency.apply, n.latency.fsync, n.latency.snapshot} {
			out <- h
		}
	})
}

func (n *Node) collectMembers(s samples) {
	s.with("name", n.cfg.Name).with("member_id", peer.Target(n.id.MemberID)).with("cluster_id", peer.Target(n.id.ClusterID)).
		flag("witan_member_info", "Always 1 once the member has started. The labels name it.", true)
	members := n.meta.members()
	s.gauge("witan_members", "Members of the cluster.", float64(len(members)))
	for _, m := range members {
		if m.ID == n.id.MemberID {
			continue
		}
		s := s.with("peer", m.Name).with("peer_id", peer.Target(m.ID))
		_, alive := n.transport.Alive(m.ID)
		appends := n.transport.AppendsTo(m.ID)
		s.flag("witan_peer_up", "Whether this member hears from the peer.", alive)
		s.counter("witan_peer_appends_total", "Messages with log entries sent to the peer.", appends.Sent)
		s.counter("witan_peer_appends_failed_total", "Messages with log entries that could not be sent to the peer.", appends.Failed)
	}
}

func (n *Node) collectLeaders(s samples) {
	all := true
	for _, g := range n.raftGroups() {
		label := "meta"
		if g.Shard != raftlog.MetaShard {
			label = strconv.FormatUint(g.Shard-raftlog.FirstKeyShard, 10)
		}
		s := s.with("group", label)
		leader, term, _ := g.Leader()
		all = all && leader != 0
		s.flag("witan_group_has_leader", "Whether this member knows a leader of the group.", leader != 0)
		s.flag("witan_group_is_leader", "Whether this member leads the group.", leader == n.id.MemberID)
		s.gauge("witan_group_term", "The raft term of the group.", float64(term))
		s.counter("witan_group_leader_changes_total", "New leaders that this member has seen.", g.LeaderInfo().Changes)
	}
	s.flag("witan_has_leader", "Whether this member knows a leader of every group.", all)
}

func (n *Node) collectDisk(s samples) {
	s.gauge("witan_raft_log_size_bytes", "Disk space of the raft log of all groups.", float64(n.raftUsage.of(filepath.Join(n.cfg.DataDir, raftDir))))
	s.flag("witan_read_only", "Whether writes are refused because the disk is nearly full.", n.readOnly.Load())
	free, size, err := freeSpace(n.cfg.DataDir)
	if err != nil {
		return // space.run stops the member
	}
	s.gauge("witan_disk_free_bytes", "Free space on the disk of the data directory.", float64(free))
	s.gauge("witan_disk_size_bytes", "Size of the disk of the data directory.", float64(size))
	s.gauge("witan_disk_required_bytes", "Free space below which writes are refused.", float64(lowSpace(len(n.keys.Groups), size)))
}

func (n *Node) collectWatchers(s samples) {
	var total watch.Stats
	for _, h := range n.keys.Hubs() {
		stats := h.Stats()
		total.Polls += stats.Polls
		total.Streams += stats.Streams
		total.Notified += stats.Notified
		total.Dropped += stats.Dropped
	}
	for kind, count := range map[string]int{"poll": total.Polls, "stream": total.Streams} {
		s.with("kind", kind).gauge("witan_watchers", "Open watches.", float64(count))
	}
	s.counter("witan_watch_notifications_total", "Events queued for waiting watchers, once for each watcher.", total.Notified)
	s.counter("witan_watchers_dropped_total", "Watches ended because the history could not supply their next event.", total.Dropped)
}

func (n *Node) collectLog(s samples, g *keyspace.Group) {
	at, _ := replicas{n}.Position(g.Shard)
	index, applied := g.Store.Position()
	commit := max(at.Commit, applied) // the two are read at different moments
	s.gauge("witan_group_last_index", "The last position in the raft log.", float64(at.Last))
	s.gauge("witan_group_commit_index", "The last position in the raft log known to be committed.", float64(commit))
	s.gauge("witan_group_applied_index", "The position in the raft log of the last command applied.", float64(applied))
	s.gauge("witan_group_apply_lag_entries", "Committed entries after the last command applied.", float64(commit-applied))
	s.gauge("witan_group_index", "The index of the group, as in X-Etcd-Index.", float64(index))
}

func (n *Node) collectStore(s samples, g *keyspace.Group) {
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
	s.gauge("witan_store_size_bytes", "Disk space of the group's Badger database.", float64(n.storeBytes(g)))
	s.gauge("witan_ttl_keys", "Keys and directories with a TTL.", float64(timed))
	s.counter("witan_ttl_expired_total", "Keys and directories that have expired.", stats.ExpireCount)
	s.counter("witan_events_total", "Events applied on this replica.", g.Hub.Stats().Published)
	s.gauge("witan_history_events", "Events kept for watches.", float64(events))
	s.gauge("witan_history_oldest_index", "The index of the oldest event kept.", float64(oldest))
}

func (n *Node) storeBytes(g *keyspace.Group) int64 {
	return n.storeUsage[g.ID].of(groupDir(n.cfg.DataDir, g.ID))
}

func collectProposals(s samples, g *keyspace.Group) {
	stats := g.Proposer.Stats()
	s.counter("witan_proposals_total", "Commands proposed by this member.", stats.Proposed)
	s.counter("witan_proposals_failed_total", "Proposals that timed out or were stopped.", stats.Failed)
	s.gauge("witan_proposals_pending", "Proposals that wait for their result.", float64(stats.Pending))
}

// samples sends the metrics of one scrape, all with the same labels.
type samples struct {
	out            chan<- prometheus.Metric
	labels, values []string
}

// with returns a copy of s with one more label.
func (s samples) with(label, value string) samples {
	return samples{s.out, append(slices.Clip(s.labels), label), append(slices.Clip(s.values), strings.ToValidUTF8(value, "?"))}
}

func (s samples) send(name, help string, kind prometheus.ValueType, value float64) {
	s.out <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, s.labels, nil), kind, value, s.values...)
}

func (s samples) gauge(name, help string, value float64) {
	s.send(name, help, prometheus.GaugeValue, value)
}

func (s samples) counter(name, help string, value uint64) {
	s.send(name, help, prometheus.CounterValue, float64(value))
}

// flag sends a gauge that is 1 or 0.
func (s samples) flag(name, help string, set bool) {
	value := 0.0
	if set {
		value = 1
	}
	s.gauge(name, help, value)
}
