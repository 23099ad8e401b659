package cluster

import (
	"errors"
	"time"

	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
)

// Read asks for a node.
type Read struct {
	Key       store.Key
	Recursive bool
	Quorum    bool   // linearizable, by ReadIndex; otherwise what this member has
	Seen      uint64 // the client's X-Etcd-Index: the answer is not older (design §3)
	At        uint64 // read the tree as it was right after this index; 0 means now

	// History, if set, asks for the past changes of the key and not for its node.
	History *store.RevisionQuery
}

// Answer is what a read or a write gave, with the position it stands at.
type Answer struct {
	Event     *store.Event   // nil when only positions are known
	Batch     []*store.Event // what a store.OpBatch did, in place of Event
	Tree      *store.Tree    // what is in the directory that was read, else nil; whoever gets it closes it
	Index     uint64         // X-Etcd-Index
	RaftIndex uint64         // X-Raft-Index: the log position applied on this member
	Term      uint64         // X-Raft-Term

	History *store.RevisionPage // what Read.History asked for, in place of Event
}

// Member is one server of the cluster, as /v2/members shows it.
type Member struct {
	ID         uint64   `json:"id,string"`
	Name       string   `json:"name,omitempty"`       // empty until the member has started
	PeerURLs   []string `json:"peerURLs"`             // sorted
	ClientURLs []string `json:"clientURLs,omitempty"` // sorted; empty until the member has started
}

// GroupStatus is one replica's view of its key group.
type GroupStatus struct {
	Group     int
	Leader    uint64 // member id, 0 if unknown
	Term      uint64
	RaftIndex uint64   // applied here
	Index     uint64   // frontier here
	Hash      uint64   // running hash of everything applied up to RaftIndex
	Skipped   uint64   // log entries that could not be read, since the member was started
	Voters    []uint64 // the members that make the group's quorums, ascending, as far as applied here
	Keys      store.Stats

	StoreBytes int64 // disk space of the store, up to a second old
}

// MetaStatus is one replica's view of the meta group, which knows who the members are.
type MetaStatus struct {
	Leader uint64 // member id, 0 if unknown
	Term   uint64
	Voters []uint64 // as in GroupStatus
}

// Status is what this member knows of itself and its cluster.
type Status struct {
	ClusterID   uint64
	ID          uint64
	Name        string
	Leader      uint64 // leader of the meta group, 0 if unknown
	LeaderSince time.Time
	Term        uint64
	StartTime   time.Time
	ClosedIndex uint64
	Watchers    int
	Meta        MetaStatus
	Groups      []GroupStatus

	// How entries reach the other members, in all groups.
	AppendsReceived, AppendsSent peer.Flow
	Followers                    []Follower
}

// Follower says how sending entries to another member goes.
type Follower struct {
	ID uint64
	peer.Appends
}

// Errors of Do, Get and Watch beside *store.Error. Compare with errors.Is.
var (
	// ErrTimeout says no answer came in time. A write may still happen.
	ErrTimeout = replica.ErrTimeout
	// ErrTimeoutLeader is ErrTimeout where the leader was lost meanwhile.
	ErrTimeoutLeader = replica.ErrTimeoutLeader
	// ErrStopped says the member is going down.
	ErrStopped = replica.ErrStopped
	// ErrIndexTooHigh refuses an X-Etcd-Index that no member can have sent.
	ErrIndexTooHigh = keyspace.ErrIndexTooHigh
	// ErrReadOnly refuses writes because the disk is nearly full.
	ErrReadOnly = errors.New("etcdserver: the member is read-only: its disk is nearly full; free some space")
)
