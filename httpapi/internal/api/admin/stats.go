package admin

import (
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/store"
)

// storeStats is /v2/stats/store: successes and failures of each operation on this member since it
// started (docs/internals/v2-contract.md §4.3).
type storeStats struct {
	GetsSuccess             uint64 `json:"getsSuccess"`
	GetsFail                uint64 `json:"getsFail"`
	SetsSuccess             uint64 `json:"setsSuccess"`
	SetsFail                uint64 `json:"setsFail"`
	DeleteSuccess           uint64 `json:"deleteSuccess"`
	DeleteFail              uint64 `json:"deleteFail"`
	UpdateSuccess           uint64 `json:"updateSuccess"`
	UpdateFail              uint64 `json:"updateFail"`
	CreateSuccess           uint64 `json:"createSuccess"`
	CreateFail              uint64 `json:"createFail"`
	CompareAndSwapSuccess   uint64 `json:"compareAndSwapSuccess"`
	CompareAndSwapFail      uint64 `json:"compareAndSwapFail"`
	CompareAndDeleteSuccess uint64 `json:"compareAndDeleteSuccess"`
	CompareAndDeleteFail    uint64 `json:"compareAndDeleteFail"`
	ExpireCount             uint64 `json:"expireCount"`
	Watchers                uint64 `json:"watchers"`
}

func (t *storeStats) add(s store.Stats) {
	t.GetsSuccess += s.GetsSuccess
	t.GetsFail += s.GetsFail
	t.SetsSuccess += s.SetsSuccess
	t.SetsFail += s.SetsFail
	t.DeleteSuccess += s.DeleteSuccess
	t.DeleteFail += s.DeleteFail
	t.UpdateSuccess += s.UpdateSuccess
	t.UpdateFail += s.UpdateFail
	t.CreateSuccess += s.CreateSuccess
	t.CreateFail += s.CreateFail
	t.CompareAndSwapSuccess += s.CompareAndSwapSuccess
	t.CompareAndSwapFail += s.CompareAndSwapFail
	t.CompareAndDeleteSuccess += s.CompareAndDeleteSuccess
	t.CompareAndDeleteFail += s.CompareAndDeleteFail
	t.ExpireCount += s.ExpireCount
}

// handleStoreStats sums the operations of all key groups.
func (s *Server) handleStoreStats(w http.ResponseWriter, _ *http.Request) {
	status := s.backend.Status()
	total := storeStats{Watchers: uint64(status.Watchers)}
	for _, g := range status.Groups {
		total.add(g.Keys)
	}
	reply.JSON(w, http.StatusOK, total, "")
}

// selfStats is /v2/stats/self. The counters count the raft append messages of all groups.
type selfStats struct {
	Name                 string     `json:"name"`
	ID                   string     `json:"id"`
	State                string     `json:"state"`
	StartTime            time.Time  `json:"startTime"`
	LeaderInfo           leaderInfo `json:"leaderInfo"`
	RecvAppendRequestCnt uint64     `json:"recvAppendRequestCnt"`
	RecvPkgRate          float64    `json:"recvPkgRate,omitempty"` // all rates are per second
	RecvBandwidthRate    float64    `json:"recvBandwidthRate,omitempty"`
	SendAppendRequestCnt uint64     `json:"sendAppendRequestCnt"`
	SendPkgRate          float64    `json:"sendPkgRate,omitempty"`
	SendBandwidthRate    float64    `json:"sendBandwidthRate,omitempty"`
}

type leaderInfo struct {
	Leader    string    `json:"leader"`
	Uptime    string    `json:"uptime"`
	StartTime time.Time `json:"startTime"`
}

// handleSelfStats reports this member's identity, its leader and its raft traffic.
func (s *Server) handleSelfStats(w http.ResponseWriter, _ *http.Request) {
	status := s.backend.Status()
	state := "StateFollower"
	if status.Leader == status.ID {
		state = "StateLeader"
	}
	leader := leaderInfo{Leader: formatID(status.Leader), Uptime: "0s", StartTime: status.LeaderSince}
	if status.Leader != 0 {
		leader.Uptime = s.config.Now().Sub(status.LeaderSince).String()
	}
	in, out := status.AppendsReceived, status.AppendsSent
	reply.JSON(w, http.StatusOK, selfStats{
		Name: status.Name, ID: formatID(status.ID), State: state, StartTime: status.StartTime, LeaderInfo: leader,
		RecvAppendRequestCnt: in.Count, RecvPkgRate: in.MessageRate, RecvBandwidthRate: in.BytesRate,
		SendAppendRequestCnt: out.Count, SendPkgRate: out.MessageRate, SendBandwidthRate: out.BytesRate,
	}, "")
}

// followerStats describes replication to one follower. Latencies are in milliseconds, from sending
// an entry until the follower has it on disk; etcd measures only the sending.
type followerStats struct {
	Latency struct {
		Current           float64 `json:"current"`
		Average           float64 `json:"average"`
		StandardDeviation float64 `json:"standardDeviation"`
		Minimum           float64 `json:"minimum"`
		Maximum           float64 `json:"maximum"`
	} `json:"latency"`
	Counts struct {
		Fail    uint64 `json:"fail"`
		Success uint64 `json:"success"`
	} `json:"counts"`
}

// noMinimum is the minimum latency that etcd reports before the first sample.
const noMinimum = 1 << 63

func newFollowerStats(f *cluster.Follower) followerStats {
	var s followerStats
	s.Latency.Current, s.Latency.Average, s.Latency.StandardDeviation = f.Latency.Current, f.Latency.Average, f.Latency.StandardDeviation
	s.Latency.Minimum, s.Latency.Maximum = f.Latency.Minimum, f.Latency.Maximum
	if f.Latency.Maximum == 0 {
		s.Latency.Minimum = noMinimum
	}
	s.Counts.Fail, s.Counts.Success = f.Failed, f.Sent
	return s
}

// handleLeaderStats responds on the leader only.
func (s *Server) handleLeaderStats(w http.ResponseWriter, _ *http.Request) {
	status := s.backend.Status()
	if status.Leader != status.ID {
		reply.Message(w, http.StatusForbidden, "not current leader")
		return
	}
	followers := make(map[string]followerStats, len(status.Followers))
	for i := range status.Followers {
		followers[formatID(status.Followers[i].ID)] = newFollowerStats(&status.Followers[i])
	}
	reply.JSON(w, http.StatusOK, struct {
		Leader    string                   `json:"leader"`
		Followers map[string]followerStats `json:"followers"`
	}{formatID(status.ID), followers}, "")
}

// groupStats is one key group in /v2/stats/groups. Replicas of a group that
// have applied the same raftIndex have the same hash.
type groupStats struct {
	Group     int      `json:"group"`
	Leader    string   `json:"leader"`
	Term      uint64   `json:"term"`
	RaftIndex uint64   `json:"raftIndex"`
	Index     uint64   `json:"index"`
	Hash      string   `json:"hash"`
	Voters    []string `json:"voters"`
	Skipped   uint64   `json:"skippedEntries"` // always 0: a member stops at a log entry that it cannot read

	StoreBytes int64 `json:"storeBytes"` // on the disk
}

// addedStats is a group that the cluster has gained. See groupStats.
type addedStats struct {
	Kind       string   `json:"kind"`
	Leader     string   `json:"leader"`
	Term       uint64   `json:"term"`
	RaftIndex  uint64   `json:"raftIndex"`
	Hash       string   `json:"hash"`
	Voters     []string `json:"voters"`
	StoreBytes int64    `json:"storeBytes"`
}

// metaStats is the meta group in /v2/stats/groups.
type metaStats struct {
	Leader string   `json:"leader"`
	Term   uint64   `json:"term"`
	Voters []string `json:"voters"`
}

// upgradeStats is the cluster's version in /v2/stats/groups.
type upgradeStats struct {
	Cluster   int           `json:"clusterVersion"`
	Supported int           `json:"supported"`
	Offered   int           `json:"offered"`
	Directory int           `json:"directory"`
	WaitsFor  []upgradeWait `json:"waitsFor"`
}

type upgradeWait struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// newUpgradeStats returns nil for a Backend that knows no versions.
func newUpgradeStats(u *cluster.UpgradeStatus) *upgradeStats {
	if u.Cluster == 0 {
		return nil
	}
	stats := &upgradeStats{u.Cluster, u.Supported, u.Offered, u.Directory, []upgradeWait{}}
	for _, w := range u.WaitsFor {
		stats.WaitsFor = append(stats.WaitsFor, upgradeWait{formatID(w.ID), w.Name, string(w.Reason)})
	}
	return stats
}

// handleGroupStats reports this member's replica of each group, the voters of each group as
// known here, the closed index (docs/internals/design.md §3), and the cluster's version.
func (s *Server) handleGroupStats(w http.ResponseWriter, _ *http.Request) {
	status := s.backend.Status()
	groups := []groupStats{}
	for _, g := range status.Groups {
		groups = append(groups, groupStats{
			Group: g.Group, Leader: formatID(g.Leader), Term: g.Term,
			RaftIndex: g.RaftIndex, Index: g.Index, Hash: strconv.FormatUint(g.Hash, 16), Voters: formatIDs(g.Voters),
			StoreBytes: g.StoreBytes,
		})
	}
	var added []addedStats
	for _, g := range status.Added {
		added = append(added, addedStats{
			g.Kind, formatID(g.Leader), g.Term, g.RaftIndex, strconv.FormatUint(g.Hash, 16), formatIDs(g.Voters), g.StoreBytes,
		})
	}
	reply.JSON(w, http.StatusOK, struct {
		ClosedIndex uint64        `json:"closedIndex"`
		Groups      []groupStats  `json:"groups"`
		Meta        metaStats     `json:"meta"`
		Added       []addedStats  `json:"added,omitempty"`
		Upgrade     *upgradeStats `json:"upgrade,omitempty"`
		Origin      origin.Origin `json:"origin,omitzero"`
	}{
		status.ClosedIndex, groups, metaStats{formatID(status.Meta.Leader), status.Meta.Term, formatIDs(status.Meta.Voters)},
		added, newUpgradeStats(&status.Upgrade), status.Origin,
	}, "")
}

func formatIDs(ids []uint64) []string {
	out := []string{}
	for _, id := range ids {
		out = append(out, formatID(id))
	}
	return out
}
