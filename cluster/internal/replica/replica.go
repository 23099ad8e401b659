// Package replica is a member's handle on one raft group: its leader, its voters, ReadIndex and
// single proposals. It does not know what the entries of the log mean.
package replica

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
)

// Errors of requests to a group. Clients see the first three; their texts are etcd's.
var (
	// ErrTimeout means that no result came in time. A proposal may still be applied.
	ErrTimeout = errors.New("etcdserver: request timed out")
	// ErrTimeoutLeader replaces ErrTimeout if the leader was lost during the request.
	ErrTimeoutLeader = errors.New("etcdserver: request timed out, possibly due to previous leader failure")
	// ErrStopped means that the member is closing, or that the replica was removed from its group.
	ErrStopped = errors.New("etcdserver: server stopped")
	// ErrRetry means that one attempt got no result and that another attempt may succeed.
	ErrRetry = errors.New("cluster: propose again")
)

// Config holds the settings that all replicas of a member share.
type Config struct {
	Self            uint64          // id of this member
	Timeout         time.Duration   // limit for a request with all its attempts
	ElectionTimeout time.Duration   // also the longest time that a working member needs to respond
	Tick            time.Duration   // Dragonboat's unit of time
	Stopped         <-chan struct{} // closing it fails waiting requests with ErrStopped
	Offset          *Offset

	// Post, PostBulk and Reconnected are those of peer.Transport.
	Post, PostBulk func(member, shard uint64, parts ...[]byte) bool
	Reconnected    func(member uint64) <-chan struct{}
}

// Replica is this member's replica of one raft group. It tracks the leader from New on, and
// accepts requests after Attach. Its methods, except Attach, are safe for concurrent use.
// Callers must not change its fields.
type Replica struct {
	Config
	groupid.Entry
	Host *raftlog.Host // nil before Attach

	session *client.Session

	mu      sync.Mutex // no other lock is taken under it
	leader  LeaderInfo
	known   LeaderInfo    // the latest value of leader that had an ID
	named   uint64        // the leader that raft names or that is announced; leader.ID is 0 while it is doubted
	changed chan struct{} // closed and replaced when the leader or the term changes
	elected chan struct{} // closed and replaced when known gets another leader or term

	announced announcement // the latest
	forgotten bool         // raft knows no leader, so named rests on announced
}

// New returns the handle for a replica that Dragonboat has not started yet.
func New(group groupid.Entry, cfg Config) *Replica {
	return &Replica{Config: cfg, Entry: group, changed: make(chan struct{}), elected: make(chan struct{})}
}

// Attach connects the handle to the host on which the replica has been started.
func (r *Replica) Attach(host *raftlog.Host) {
	r.Host, r.session = host, host.GetNoOPSession(r.Shard)
	if leader, term, ok, err := host.GetLeaderID(r.Shard); err == nil && ok {
		r.setLeader(leader, term)
	}
}

// Voters returns the ids of the group's voters in ascending order, as far as this replica has
// applied them. It returns nil before the first entry is applied and after the host is closed.
func (r *Replica) Voters() []uint64 { return VotersByShard(r.Host)[r.Shard] }

// VotersByShard returns the Voters of all replicas on a host, at the cost of one such call.
func VotersByShard(host *raftlog.Host) map[uint64][]uint64 {
	info := host.GetNodeHostInfo(dragonboat.NodeHostInfoOption{SkipLogInfo: true})
	if info == nil { // the host is closed
		return nil
	}
	voters := map[uint64][]uint64{}
	for _, s := range info.ShardInfoList {
		if !s.Pending {
			voters[s.ShardID] = slices.Sorted(maps.Keys(s.Replicas))
		}
	}
	return voters
}
