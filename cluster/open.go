package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/cluster/internal/authlease"
	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
)

// Open starts a member. With an empty data directory it founds or joins a cluster, as cfg.Join
// says. Otherwise it restarts from the directory, and ignores Join and InitialCluster.
//
// Open returns when the member has caught up with a quorum and has published its name and client
// URLs. Only ctx limits that wait; it has no effect afterwards. If the cluster can now gain the flat key
// space, Open waits a moment for that too. The caller must close the Node.
func Open(ctx context.Context, cfg Config) (*Node, error) {
	replaceOutdated := false
	for {
		n, err := open(ctx, cfg, replaceOutdated)
		if replaceOutdated = err == errNoSnapshotRoom; replaceOutdated { //nolint:errorlint // not if Close has failed too
			continue
		}
		again, discardErr := discardRefusedFounder(&cfg, err)
		if !again || discardErr != nil {
			return n, errors.Join(err, discardErr)
		}
	}
}

// open makes one attempt to take a member through the phases of its start.
func open(ctx context.Context, cfg Config, replaceOutdated bool) (_ *Node, err error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.WallClock == nil {
		cfg.WallClock = time.Now
	}
	n := newNode(cfg)
	n.replaceOutdated = replaceOutdated
	defer func() {
		if err == nil {
			return
		}
		if closeErr := n.Close(); closeErr != nil && !errors.Is(closeErr, err) { // Close repeats a disk error
			err = errors.Join(err, closeErr)
		}
	}()
	if err := n.claimDataDir(ctx); err != nil {
		return nil, err
	}
	n.setUpMembership()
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
	n.cfg.reportWaiting("its cluster adds the key space of the v3 API")
	n.awaitGain(ctx, n.hasAllGroups)
	return n, nil
}

// claimDataDir locks the data directory, loads or creates the member's identity, and counts this
// start.
func (n *Node) claimDataDir(ctx context.Context) error {
	n.cfg.reportWaiting("it opens its data directory")
	dir := n.cfg.DataDir
	err := datadir.Create(dir)
	if err != nil {
		return err
	}
	if n.lock, err = datadir.LockDir(dir); err != nil {
		return err
	}
	datadir.WarnIfReadable(dir, n.log)
	if err := datadir.CheckNotRestoring(dir); err != nil {
		return err
	}
	if n.id, err = offline.PrepareStart(ctx, n.cfg.Offline(), n.lock, n.cfg.ForceNewCluster); err != nil {
		return err
	}
	switch {
	case n.id == nil:
		n.id, err = createIdentity(ctx, &n.cfg)
	case !n.cfg.ForceNewCluster: // a new cluster may be forced from a copy
		err = n.cfg.bootstrap().CheckNotRunning(ctx, n.id)
	}
	if err != nil {
		return err
	}
	n.id.Boots++
	n.id.PeerURLs = n.cfg.AdvertisePeerURLs
	if err := n.id.Save(dir); err != nil {
		return err
	}
	n.warnOfIgnoredFlags()
	n.log.Info().Str("cluster", peer.Target(n.id.ClusterID)).Str("member", peer.Target(n.id.MemberID)).
		Str("name", n.cfg.Name).Int("groups", n.id.Groups).Bool("restart", n.id.Started).Msg("starting member")
	n.logWayBack()
	return nil
}

// setUpMembership creates the table of members, the transport, and the parts that depend on them. It
// starts nothing.
func (n *Node) setUpMembership() {
	shared := n.cfg.replicaConfig(n.id.MemberID, n.life)
	shared.Post = func(member, shard uint64, parts ...[]byte) bool { return n.transport.Post(member, shard, parts...) }
	shared.PostBulk = func(member, shard uint64, parts ...[]byte) bool { return n.transport.PostBulk(member, shard, parts...) }
	n.metaGroup = replica.New(catalog.Meta(), shared)
	n.meta = membership.NewState(n.id)
	n.peers = membership.NewDirectory(n.id, n.meta, n.life)
	n.refusals = bootstrap.NewRefusalHandler(n.cfg.bootstrap(), n.id, n.peers, n.life)
	n.peerHandler = &peerHandler{self: n.id.MemberID, life: n.life, meta: n.meta, peers: n.peers, groups: n.groups, log: n.log}
	n.transport = n.newTransport()
	n.members = &membership.Manager{
		Identity: n.id, State: n.meta, Directory: n.peers, MetaGroup: n.metaGroup,
		Transport: n.transport, Dialer: n.cfg.dialer(), Strict: n.cfg.StrictReconfig, Life: n.life, Log: n.log,
		MaxLearners: n.cfg.MaxLearners, OffersV3: n.cfg.offeredVersion() >= formats.ClusterGroups,
		Barrier: n.groups.barrier,
	}
	n.authLease = authlease.New(n.members)
	n.upgrader = n.newUpgrader()
}

// startBackground starts the goroutines that run until Close.
func (n *Node) startBackground() {
	ctx, stop := context.WithCancel(context.Background())
	n.stop = stop
	n.runReplica(ctx, n.metaGroup)
	for _, g := range n.groups.all() {
		n.runGroup(ctx, g)
	}
	n.wg.Go(func() { n.keys.RunMerger(ctx) })
	n.wg.Go(func() { raftgroup.Reclaim(ctx, n.groups.raftGroups, n.space, n.log) })
	n.wg.Go(func() { n.gainGroups(ctx) })
	n.wg.Go(func() { n.members.WatchRemovals(ctx) })
	n.wg.Go(func() { n.refusals.Run(ctx) })
	n.wg.Go(func() { n.runUpgrader(ctx) })
	monitor := healthlog.Monitor{
		Meta: n.metaGroup, Replicas: n.replicas, Transport: n.transport, FailedDials: n.failedDials,
		Life: n.life, Started: n.started, ElectionTimeout: n.cfg.ElectionTimeout,
		Waiting: n.cfg.reportWaiting, Log: n.log, Members: n.meta, Directory: n.peers,
		Flags: n.cfg.memberFlags(), Restored: n.id.Lineage != "" && !n.id.Published,
	}
	n.wg.Go(func() { monitor.Run(ctx) })
	n.wg.Go(func() { membership.LogChanges(ctx, n.meta, n.life, n.log) })
	balancer := leadership.Balancer{
		Groups: n.balancedReplicas, Members: n.meta, Directory: n.peers,
		Transport: n.transport, Dialer: n.cfg.dialer(), ElectionTimeout: n.cfg.ElectionTimeout, Log: n.log,
	}
	n.wg.Go(func() { balancer.Run(ctx) })
	n.wg.Go(func() { leadership.RemindNonVoters(ctx, n.replicas, n.meta, n.transport, n.cfg.ElectionTimeout/2) })
	n.wg.Go(func() { leadership.Announce(ctx, n.replicas, n.meta, n.transport, n.cfg.ElectionTimeout/4) })
	n.authLease.OnChange(n.keys.EndDeniedWatches)
	n.wg.Go(func() { n.authLease.Run(ctx) })
	n.wg.Go(func() { n.authLease.AskLeader(ctx) })
	n.wg.Go(func() {
		if err := n.space.Run(ctx); err != nil {
			n.halt(err)
		}
	})
}
