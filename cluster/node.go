package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/keyspace"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// Node is one member of a cluster. Its methods may be called concurrently.
type Node struct {
	cfg     Config
	log     zerolog.Logger
	started time.Time
	life    *lifecycle.State
	id      *identity
	lock    *os.File // holds the data directory

	meta      *meta
	metaGroup *replica.Replica
	keys      *keyspace.Keyspace

	authLeaseEnd atomic.Int64 // in nanoseconds since started
	authChanging sync.Mutex   // keeps this member's changes of users and roles from outdating each other

	contacts  contacts
	dials     chan dial    // attempts to connect that have failed, for runPeerLog
	strangers chan refusal // by members of other clusters, for runStrangers
	transport *peer.Transport
	server    *peer.Server
	nh        *raftlog.Host
	raftLog   *witnessedLog
	boot      uint64 // a random number of this process

	latency    latencies
	raftUsage  diskUsage
	storeUsage []diskUsage // by group

	published atomic.Bool        // the cluster has taken the member in with its data
	panics    *func(string)      // see takePanics
	stop      context.CancelFunc // of the background work
	wg        sync.WaitGroup
	readOnly  atomic.Bool // the disk is nearly full
	space     *space
	closing   sync.Once
	closeErr  error
}

// Open starts a member: for the first time, as Join says, or again from its
// data directory, when neither Join nor the initial cluster is looked at. It returns once the member has caught up with a quorum and
// has published its name and client URLs, or when ctx ends.
func Open(ctx context.Context, cfg Config) (*Node, error) {
	for {
		n, err := open(ctx, cfg)
		again, discardErr := mistakenFounder(&cfg, err)
		if !again || discardErr != nil {
			return n, errors.Join(err, discardErr)
		}
		cfg.mistaken = true
	}
}

func open(ctx context.Context, cfg Config) (_ *Node, err error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	n := &Node{
		cfg: cfg, started: time.Now(), life: lifecycle.New(), keys: new(keyspace.Keyspace),
		log:   cfg.Logger.With().Str("component", "cluster").Logger(),
		boot:  rand.Uint64(),
		dials: make(chan dial, 16), strangers: make(chan refusal, 1),
		stop: func() {}, latency: newLatencies(),
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	if err := n.claimDataDir(ctx); err != nil {
		return nil, err
	}
	if err := n.openPeerPort(); err != nil {
		return nil, err
	}
	if err := n.openStores(ctx); err != nil {
		return nil, err
	}
	n.life.Enter(lifecycle.OpeningLog)
	if err := n.unlessHalted(n.startRaft); err != nil {
		return nil, err
	}
	n.life.Enter(lifecycle.CatchingUp)
	n.startBackground()
	if err := n.unlessHalted(func() error { return n.catchUp(ctx) }); err != nil {
		return nil, err
	}
	n.life.Enter(lifecycle.Serving)
	return n, nil
}

// claimDataDir makes sure the data directory is this member's and nobody
// else's, and finds out or decides who this member is.
func (n *Node) claimDataDir(ctx context.Context) error {
	n.waits("it opens its data directory")
	dir := n.cfg.DataDir
	err := makeDataDir(dir)
	if err != nil {
		return err
	}
	if n.lock, err = lockDataDir(dir); err != nil {
		return err
	}
	warnOfAccess(dir, n.log)
	if err := refuseUnfinished(dir); err != nil {
		return err
	}
	if err := n.completeAlone(); err != nil {
		return err
	}
	if n.id, err = loadIdentity(dir); err != nil {
		return err
	}
	if n.id != nil || n.cfg.ForceNewCluster {
		if err := n.goOnAlone(ctx); err != nil {
			return err
		}
	}
	if err := n.refuseCopy(ctx); err != nil {
		return err
	}
	if n.id == nil {
		if err := refuseNameless(dir); err != nil {
			return err
		}
		if err := n.enter(ctx); err != nil {
			return err
		}
	}
	n.id.Boots++
	n.id.PeerURLs = n.cfg.AdvertisePeerURLs
	if err := n.id.save(dir); err != nil {
		return err
	}
	if n.cfg.Groups != n.id.Groups {
		n.log.Warn().Int("asked", n.cfg.Groups).Int("groups", n.id.Groups).Msg("the number of groups is fixed when a cluster is made")
	}
	n.published.Store(n.id.Published)
	n.meta = newMeta(n.id)
	n.meta.unread.Log = n.log
	n.log.Info().Str("cluster", peer.Target(n.id.ClusterID)).Str("member", peer.Target(n.id.MemberID)).
		Str("name", n.cfg.Name).Int("groups", n.id.Groups).Bool("restart", n.id.Started).Msg("starting member")
	return nil
}

// openPeerPort serves the peer port. Raft connections are refused until raft runs.
func (n *Node) openPeerPort() error {
	n.transport = peer.New(peer.Config{
		Cluster: n.id.ClusterID, Self: n.id.MemberID, Dialer: n.cfg.dialer(),
		URLs: n.cfg.AdvertisePeerURLs, Addresses: n.peerURLs, Met: n.contacts.meet, Dialed: n.dialed,
		Silence:  silenceTicks * newTiming(&n.cfg).tick,
		Origin:   peer.Origin{Instance: n.id.Instance, Boots: n.id.Boots},
		Instance: n.instance, Admit: n.admit, Refused: n.refused, Replicas: replicas{n},
		Logger: n.cfg.Logger.With().Str("component", "peer").Logger(),
	})
	n.server = peer.NewServer(n.transport, peer.Info{
		Cluster: peer.Target(n.id.ClusterID),
		Members: n.peerMembers,
		Version: func() any { return VersionsOf(n.cfg.Version) },
		Running: n.published.Load,
		Join:    n.takeInWhenCaught,
		Store:   n.sendStore,
	}, n.log)
	ports, err := Ports(n.cfg.ListenPeerURLs)
	if err != nil {
		return err
	}
	for _, port := range ports {
		l, err := n.cfg.listenForPeers(port)
		if err != nil {
			return fmt.Errorf("cluster: listen for peers on %s: %w", port.URL, err)
		}
		n.wg.Go(func() {
			if err := n.server.Serve(l); err != nil {
				n.life.Fail(fmt.Errorf("cluster: serve peers on %s: %w", port.URL, err))
			}
		})
	}
	return nil
}

func (n *Node) openStores(ctx context.Context) error {
	n.waits("it opens its stores")
	n.space = newSpace(n.cfg.DataDir, n.id.Groups, n.log, n.readOnly.Store)
	n.space.lock, n.space.halt = n.lock, n.halt
	if err := n.space.check(); err != nil {
		return err
	}
	shared := replica.Config{Self: n.id.MemberID, Timeout: n.cfg.requestTimeout(), Tick: newTiming(&n.cfg).tick, Stopped: n.life.Stopped()}
	n.metaGroup = replica.New(raftlog.MetaShard, shared)
	_, size, err := freeSpace(n.cfg.DataDir)
	if err != nil {
		return err
	}
	n.storeUsage = make([]diskUsage, n.id.Groups)
	for i := range n.id.Groups {
		o := storeOptions(&n.cfg, n.id, i)
		o.Room = n.space.makeRoom
		st, err := n.openStore(ctx, i, o)
		if err != nil {
			return fmt.Errorf("cluster: group %d: %w", i, err)
		}
		n.keys.AddGroup(keyspace.GroupConfig{
			Replica:   replica.New(raftlog.KeyShard(i), shared),
			Store:     st,
			BootCount: n.id.Boots,
			Lineage:   n.id.Seed,
			TailBytes: n.cfg.tailBytes(n.id.Groups),
			LogBytes:  keyspace.LogBytes(n.id.Groups, size),
			Halt:      func(err error) error { return n.haltGroup(i, err) },
			Latency:   keyspace.Latency{Proposal: n.latency.proposal, Apply: n.latency.apply, Snapshot: n.latency.snapshot},
			Log:       n.log,
		})
	}
	n.keys.MergeGroups(n.cfg.tailBytes(1))
	return nil
}

func groupDir(dataDir string, group int) string {
	return filepath.Join(dataDir, "group-"+strconv.Itoa(group))
}

// startBackground starts what runs as long as the node does.
func (n *Node) startBackground() {
	ctx, stop := context.WithCancel(context.Background())
	n.stop = stop
	n.wg.Go(func() { n.keys.Run(ctx, n.cfg.Now) })
	for _, g := range n.raftGroups() {
		n.wg.Go(func() { n.runReconcile(ctx, g) })
		n.wg.Go(func() { leadership.CampaignIfAlone(ctx, g, n.transport) })
	}
	n.wg.Go(func() { n.runPeers(ctx) })
	n.wg.Go(func() { n.runStrangers(ctx) })
	n.wg.Go(func() { n.runLeaderLog(ctx) })
	n.wg.Go(func() { n.runPeerLog(ctx) })
	n.wg.Go(func() { n.runMemberLog(ctx) })
	balancer := leadership.Balancer{
		Groups: n.keys.Replicas(), Placement: n.meta.replicas, NameOf: n.nameOf,
		Transport: n.transport, ElectionTimeout: n.cfg.ElectionTimeout, Log: n.log,
	}
	n.wg.Go(func() { balancer.Run(ctx) })
	n.wg.Go(func() { n.runAuth(ctx) })
	n.wg.Go(func() {
		if err := n.space.run(ctx); err != nil {
			n.halt(err)
		}
	})
}

// waits tells what the start waits for.
func (n *Node) waits(what string) {
	if n.cfg.Waiting != nil {
		n.cfg.Waiting(what)
	}
}

// Failed delivers the first error the member cannot go on after. The program
// is to log it, close the node and exit.
func (n *Node) Failed() <-chan error { return n.life.Failed() }

// ClusterID returns the id of the cluster.
func (n *Node) ClusterID() uint64 { return n.id.ClusterID }
