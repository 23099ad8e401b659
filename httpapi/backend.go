package httpapi

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/v3api"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Backend is the member behind the API. *cluster.Node implements it. All methods are
// safe for concurrent use.
//
// An error is a *store.Error if the client caused it, and otherwise one of cluster's errors.
type Backend interface {
	// Do executes a write and returns once it is applied on this member. seen is the highest index
	// that the client has seen, or 0.
	Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error)
	// Get reads one node or a tree.
	Get(ctx context.Context, r cluster.Read) (cluster.Answer, error)
	// WaitIndex returns when this member knows every change of key, and below it,
	// up to index. A timeout of 0 means the member's request time-out.
	WaitIndex(ctx context.Context, key store.Key, index uint64, timeout time.Duration) error
	// Watch registers a watcher; the Answer has no Event, only positions. The
	// caller closes the watcher.
	Watch(ctx context.Context, req watch.Request) (*watch.Watcher, cluster.Answer, error)

	// OpenBackup pins the current state of the whole tree for a backup. The caller
	// closes the result.
	OpenBackup(ctx context.Context) (*store.Backup, error)

	Membership
	Users

	// Status reports on this member.
	Status() cluster.Status
	// Healthy returns nil if a quorum read succeeds.
	Healthy(ctx context.Context) error
	// CaughtUp reports whether the member has caught up with its cluster since it started.
	CaughtUp() bool
	// ReadOnly reports whether writes are rejected because the disk is nearly full.
	ReadOnly() bool
}

// Backend is released, so it gets no new methods. Later features look for their methods at run time, and are off
// for a Backend without them. These checks keep a change of Node from turning a feature off, such as v3's auth.
var _ interface {
	Backend
	access.V3Users
	access.Quorum
	v3api.Member
	versioned
} = (*cluster.Node)(nil)

// versioned is a Backend that knows which version of etcd its cluster reports.
type versioned interface {
	EtcdVersion() string
}

// Users is the cluster's table of users and roles.
type Users interface {
	// Auth returns a table that includes every acknowledged change.
	Auth(ctx context.Context) (*auth.Table, error)
	// LocalAuth returns this member's table without blocking, and whether it is known
	// to be current.
	LocalAuth() (t *auth.Table, current bool)
	// ChangeAuth makes a change on all members. A rejection is an *auth.Error.
	ChangeAuth(ctx context.Context, cmd *auth.Command) (before, after *auth.Table, err error)
}

// Membership lists and changes the members of the cluster. Changes fail with cluster's errors.
type Membership interface {
	// Members returns the desired membership, by ascending id. A member is listed from the moment
	// its addition is committed until its removal has reached every group.
	Members() []cluster.Member
	// Leader returns the member that leads the cluster, if one is known.
	Leader() (cluster.Member, bool)

	// AddMember adds a member that has not started yet.
	AddMember(ctx context.Context, peerURLs cluster.PeerURLs) (cluster.Member, error)
	// RemoveMember removes a member permanently.
	RemoveMember(ctx context.Context, id uint64) error
	// UpdateMember changes the peer URLs of a member.
	UpdateMember(ctx context.Context, id uint64, peerURLs cluster.PeerURLs) error
}

// The store's own limits of a key, which Config can only lower.
const (
	MaxKeyBytes = store.MaxKeyBytes
	MaxKeyDepth = store.MaxDepth
)
