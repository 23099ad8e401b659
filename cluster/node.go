package cluster

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/authlease"
	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/flatspace"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/metrics"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/cluster/peer"
)

// Node is one member of a cluster. Its methods may be called concurrently.
type Node struct {
	cfg          Config
	log          zerolog.Logger
	life         *lifecycle.State
	started      time.Time
	processNonce uint64 // random; tells this process from others with the same boot count

	// The data directory.
	id        *datadir.Identity
	idMu      sync.Mutex // held to change and save id, once the background work has begun
	lock      *datadir.Lock
	space     *datadir.Space
	raftUsage datadir.Usage
	diskSize  uint64 // at the start

	noRoom          chan struct{} // see makeRoom
	replaceOutdated bool          // the last attempt to open ended with errNoSnapshotRoom

	// Raft.
	nh        *raftlog.Host
	metaGroup *replica.Replica
	groups    *groupList // all others
	keys      *keyspace.Keyspace
	flat      atomic.Pointer[flatspace.Space] // nil until its replica runs
	latency   metrics.Latencies
	movedAway atomic.Pointer[time.Time] // when MoveLeader last began; nil if it has failed

	// Members and users.
	meta      *membership.State
	peers     *membership.Directory
	members   *membership.Manager
	authLease *authlease.Lease
	upgrader  *upgrade.Upgrader

	// The peer port.
	transport   *peer.Transport
	server      *peer.Server
	peerHandler *peerHandler
	failedDials healthlog.FailedDials
	refusals    *bootstrap.RefusalHandler
	reporter    atomic.Pointer[func(context.Context) []byte] // see ServeReports

	stop      context.CancelFunc // ends the background goroutines
	wg        sync.WaitGroup     // counts them
	closeOnce func() error
}

// newNode returns a Node that has opened nothing yet. Close works on it at any stage of the start.
func newNode(cfg Config) *Node {
	n := &Node{
		cfg:          cfg,
		log:          cfg.Logger.With().Str("component", "cluster").Logger(),
		life:         lifecycle.New(),
		started:      time.Now(),
		processNonce: rand.Uint64(),
		groups:       newGroupList(),
		keys:         new(keyspace.Keyspace),
		latency:      metrics.NewLatencies(),
		failedDials:  healthlog.NewFailedDials(),
		noRoom:       make(chan struct{}),
		stop:         func() {},
	}
	n.closeOnce = sync.OnceValue(n.close)
	return n
}

// Failed delivers the first fatal error of the member. The caller should log it, close the node and
// exit.
func (n *Node) Failed() <-chan error { return n.life.Failed() }

// ClusterID returns the id of the cluster.
func (n *Node) ClusterID() uint64 { return n.id.ClusterID }

// updateIdentity changes the identity and saves it.
func (n *Node) updateIdentity(change func(*datadir.Identity)) error {
	n.idMu.Lock()
	defer n.idMu.Unlock()
	if err := n.lock.Check(); err != nil {
		return err
	}
	change(n.id)
	return n.id.Save(n.cfg.DataDir)
}

// Removed is closed when the member learns that it was removed from the cluster. The caller should
// close the node and exit.
func (n *Node) Removed() <-chan struct{} { return n.life.Removed() }
