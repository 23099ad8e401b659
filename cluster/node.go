package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupset"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/startup"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
)

// Node is one member of a cluster. Its methods may be called concurrently.
type Node struct {
	cfg       Config
	parts     *startup.Parts
	closeOnce func() error

	// The parts that most methods need.
	groups  *groupset.Set
	keys    *v2groups.Keyspace
	members *membership.Manager
}

// Open starts a member. With an empty data directory it bootstraps or joins a cluster, as cfg.Join
// says. Otherwise it restarts from the directory, and ignores Join and InitialCluster.
//
// Open returns when the member has caught up with a quorum and has published its name and client
// URLs. Only ctx limits that wait; it has no effect afterwards. If the cluster can now gain the v3 key
// space, Open waits a moment for that too. The caller must close the Node.
func Open(ctx context.Context, cfg Config) (*Node, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.WallClock == nil {
		cfg.WallClock = time.Now
	}
	settings := cfg.startup()
	if cfg.Opened != nil {
		settings.Opened = func(p *startup.Parts) { cfg.Opened(newNode(&cfg, p)) }
	}
	p, err := startup.Run(ctx, settings)
	if err != nil {
		return nil, err
	}
	return newNode(&cfg, p), nil
}

func newNode(cfg *Config, p *startup.Parts) *Node {
	return &Node{cfg: *cfg, parts: p, closeOnce: sync.OnceValue(p.Close), groups: p.Groups, keys: p.Groups.Keys, members: p.Members}
}

// Close stops the member. It hands over its leaderships, fails waiting requests with ErrStopped,
// stops raft, and then flushes and closes the stores. After a disk error, before or during the
// call, it skips what is left of that and returns the error.
// The caller should stop serving clients first. Further calls return the result of the first.
func (n *Node) Close() error { return n.closeOnce() }

// Failed delivers the first fatal error of the member. The caller should log it, close the node and
// exit.
func (n *Node) Failed() <-chan error { return n.parts.Life.Failed() }

// Removed is closed when the member learns that it was removed from the cluster. The caller should
// close the node and exit.
func (n *Node) Removed() <-chan struct{} { return n.parts.Life.Removed() }

// ClusterID returns the id of the cluster.
func (n *Node) ClusterID() uint64 { return n.members.Identity.ClusterID }

// CertificatesDir is the folder of the data directory that holds self-signed certificates. It is
// kept when the data is discarded.
const CertificatesDir = datadir.CertificatesDir

// HasData reports whether a data directory belongs to a member.
func HasData(dir string) (bool, error) { return datadir.HasIdentity(dir) }
