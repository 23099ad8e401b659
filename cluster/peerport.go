package cluster

import (
	"fmt"
	"net"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// newTransport returns the transport for this member's raft messages.
func (n *Node) newTransport() *peer.Transport {
	return peer.New(peer.Config{
		Cluster: n.id.ClusterID, Self: n.id.MemberID, Dialer: n.cfg.dialer(),
		URLs: n.cfg.AdvertisePeerURLs, Addresses: n.peers.Addresses, Announce: n.peers.Announce, Dialed: n.failedDials.Record,
		Silence:  silenceTicks * n.cfg.timing().Tick,
		Origin:   peer.Origin{Instance: n.id.Instance, Boots: n.id.Boots},
		Instance: n.peers.Instance, Admit: n.peers.Admit, Refused: n.refusals.Refused, Replicas: replicas{n},
		Logger: n.cfg.Logger.With().Str("component", "peer").Logger(),
	})
}

// silenceTicks is how long a leader may send no heartbeat before it counts as silent.
const silenceTicks = 6

// openPeerPort serves the peer port. Raft connections are refused until raft runs.
func (n *Node) openPeerPort() error {
	n.server = peer.NewServer(n.transport, peer.Info{
		Cluster: peer.Target(n.id.ClusterID),
		Members: n.meta.PeerMembers,
		Version: func() any { return VersionsOf(n.cfg.Version) },
		Running: n.peers.Published,
		Join:    n.members.Join,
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

// listenForPeers opens one of the peer ports.
func (c *Config) listenForPeers(p Port) (net.Listener, error) {
	if p.HTTPS && c.PeerTLS == nil {
		return nil, peer.ErrNoTLS
	}
	l, err := net.Listen("tcp", p.Address)
	if err != nil || !p.HTTPS {
		return l, err
	}
	return c.PeerTLS.Listen(l, p.HTTP), nil
}

func (c *Config) dialer() peer.Dialer { return peer.Dialer{TLS: c.PeerTLS} }

// replicas gives the transport the state of this member's replicas, against which it validates raft
// messages.
type replicas struct{ n *Node }

var _ peer.Replicas = replicas{}

// Position implements peer.Replicas.
func (r replicas) Position(shard uint64) (peer.Position, bool) {
	if !r.n.life.Reached(lifecycle.StartingReplicas) {
		return peer.Position{}, false // raft does not run yet
	}
	return r.n.nh.Position(shard)
}

// Log implements peer.Replicas.
func (r replicas) Log(shard, index uint64) (last, term uint64, ok bool) {
	if !r.n.life.Reached(lifecycle.StartingReplicas) {
		return 0, 0, false
	}
	log, err := r.n.nh.GetLogReader(shard)
	if err != nil {
		return 0, 0, false
	}
	if _, last = log.GetRange(); index <= last {
		term, _ = log.Term(index) // 0 if it is gone
	}
	return last, term, true
}

// Votes implements peer.Replicas.
func (r replicas) Votes(shard uint64) bool {
	return slices.Contains(replica.VotersByShard(r.n.nh)[shard], r.n.id.MemberID)
}

// Behind implements peer.Replicas.
func (r replicas) Behind(shard, last, expected uint64) {
	r.n.life.Fail(fmt.Errorf("cluster: the log of group %s ends at %d, but its leader knows that it went to %d: the data directory was rolled back; %s",
		raftlog.GroupName(shard), last, expected, datadir.RejoinAdvice))
}

// CheckProposal implements peer.Replicas.
func (r replicas) CheckProposal(shard, member uint64, c *peer.Claim, command []byte) error {
	if shard == raftlog.MetaShard {
		return membership.CheckCommand(command)
	}
	return proposal.CheckEntry(command, member, c.Boots, r.n.keys.Frontier())
}
