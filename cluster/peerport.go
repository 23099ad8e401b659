package cluster

import (
	"context"
	"fmt"
	"net"

	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// newTransport returns the transport for this member's raft messages.
func (n *Node) newTransport() *peer.Transport {
	return peer.New(peer.Config{
		Cluster: n.id.ClusterID, Self: n.id.MemberID, Groups: n.id.Groups, Founding: n.peers.Founding, Dialer: n.cfg.dialer(),
		URLs: n.cfg.AdvertisePeerURLs, Addresses: n.peers.Addresses, Announce: n.peers.Announce, Dialed: n.failedDials.Record,
		Release: n.release, RoundTrip: n.latency.ObserveRoundTrip, Receive: n.receivePost, Heartbeat: n.hearLeader, Leads: n.hearAnnouncement,
		SnapshotRoom: func() int64 { return n.space.SnapshotRoom() }, NoRoom: n.makeRoom, TooLarge: n.fitSnapshot,
		Silence:  silenceTicks * n.cfg.timing().Tick,
		Origin:   peer.Origin{Instance: n.id.Instance, Boots: n.id.Boots},
		Instance: n.peers.Instance, Admit: n.peers.Admit, Refused: n.refusals.Refused, Replicas: n.peerHandler,
		Logger: n.cfg.Logger.With().Str("component", "peer").Logger(),
	})
}

// receivePost passes a post to the part that it is for, or drops it if that part has not started.
func (n *Node) receivePost(member uint64, c *peer.Claim, shard uint64, post []byte) error {
	if shard == catalog.MetaShard && n.life.Reached(lifecycle.CatchingUp) {
		return n.authLease.Receive(member, post)
	}
	g := n.groups.byShard(shard)
	if g == nil || !n.groups.runs(g) {
		return nil
	}
	return g.Receive(member, post, func(entry []byte) error { return g.checkEntry(entry, member, c.Boots) })
}

func (n *Node) hearLeader(shard, leader, term uint64) {
	if r := n.replicaOf(shard); r != nil && n.life.Reached(lifecycle.Serving) {
		r.HearLeader(leader, term)
	}
}

func (n *Node) hearAnnouncement(shard, leader, term uint64) {
	if r := n.replicaOf(shard); r != nil && n.life.Reached(lifecycle.Serving) {
		r.HearAnnouncement(leader, term)
	}
}

// freeGarbage makes room for a snapshot that this member needs.
func (n *Node) freeGarbage() {
	for _, g := range n.groups.raftGroups() {
		g.FreeGarbage()
	}
}

// fitSnapshot makes a snapshot smaller that another member needs.
func (n *Node) fitSnapshot(shard uint64, room int64) {
	if g := n.groups.byShard(shard); g != nil {
		g.FitSnapshot(room)
	}
}

// release returns what this member says about itself in a handshake.
func (n *Node) release() peer.Release {
	r := n.upgrader.Release()
	groups, _ := n.groups.running()
	r.Added = max(len(groups)-n.id.Groups, 0)
	return r
}

// silenceTicks is how long a leader may send no heartbeat before it counts as silent.
const silenceTicks = 6

// openPeerPort serves the peer port. Raft connections are refused until raft runs.
func (n *Node) openPeerPort() error {
	n.server = peer.NewServer(n.transport, peer.Info{
		Cluster: peer.Target(n.id.ClusterID),
		Members: n.meta.PeerMembers,
		Version: func() any { return n.peerVersions() },
		Running: n.peers.Published,
		InSync:  n.inSync,
		Resting: n.resting,
		Data:    n.describeData,
		Join:    n.members.Join,
		Store:   n.peerHandler.sendStore,
		Report:  n.report,
	}, n.log)
	listeners, err := n.cfg.listenOnPeerPorts()
	for _, l := range listeners {
		n.wg.Go(func() {
			if err := n.server.Serve(l); err != nil {
				n.life.Fail(fmt.Errorf("cluster: serve peers on %s: %w", l.Addr(), err))
			}
		})
	}
	return err
}

// listenOnPeerPorts opens all peer ports, or none.
func (c *Config) listenOnPeerPorts() ([]net.Listener, error) {
	ports, err := Ports(c.ListenPeerURLs)
	if err != nil {
		return nil, err
	}
	var listeners []net.Listener
	for _, port := range ports {
		l, err := c.listenForPeers(port)
		if err != nil {
			for _, opened := range listeners {
				opened.Close()
			}
			return nil, fmt.Errorf("cluster: listen for peers on %s: %w", port.URL, err)
		}
		listeners = append(listeners, l)
	}
	return listeners, nil
}

// listenForPeers opens one of the peer ports.
func (c *Config) listenForPeers(p Port) (net.Listener, error) {
	if p.HTTPS && c.PeerTLS == nil {
		return nil, peer.ErrNoTLS
	}
	l, err := c.listen(p.Address)
	if err != nil || !p.HTTPS {
		return l, err
	}
	return c.PeerTLS.Listen(l, p.HTTP), nil
}

func (c *Config) listen(address string) (net.Listener, error) {
	if c.PeerNetwork != nil {
		return c.PeerNetwork.Listen(context.Background(), address)
	}
	return net.Listen("tcp", address)
}

func (c *Config) dialer() peer.Dialer { return peer.Dialer{TLS: c.PeerTLS, Network: c.PeerNetwork} }
