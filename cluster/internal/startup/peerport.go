package startup

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/metrics"
	"github.com/witan-kv/witan/cluster/peer"
)

// newTransport returns the transport for this member's raft messages.
func (s *starter) newTransport(directory *membership.Directory, latency metrics.Latencies) *peer.Transport {
	id, h := s.id, s.Peers
	return peer.New(peer.Config{
		Cluster: id.ClusterID, Self: id.MemberID, Groups: id.Groups, Founding: directory.BootstrapID, Dialer: s.cfg.Dialer,
		URLs: s.cfg.PeerURLs, Addresses: directory.Addresses, Announce: directory.Announce,
		Release: h.Release, RoundTrip: latency.ObserveRoundTrip, Receive: h.ReceivePost, Heartbeat: h.HearLeader, Leads: h.HearAnnouncement, Election: h.HearElection,
		SnapshotRoom: func() int64 { return s.Groups.Disk.SnapshotRoom() }, NoRoom: s.makeRoom, TooLarge: h.FitSnapshot,
		Applied: h.Applied, MaxUnapplied: s.cfg.GroupSet.MaxUnappliedBytes(),
		Silence:  silenceTicks * s.cfg.GroupSet.Timing.Tick,
		Origin:   peer.Origin{Instance: id.Instance, Boots: id.Boots},
		Instance: directory.Instance, Votes: directory.Votes, Admit: s.admit, Refused: s.refused, Replicas: h,
		Logger: s.cfg.Logger.With().Str("component", "peer").Logger(),
	})
}

// keepConnected keeps the connections to all members open, from the end of the start until ctx ends. Before that
// the table may be old, and so may what this member says about itself in a handshake.
func (s *starter) keepConnected(ctx context.Context) {
	select {
	case <-s.Life.Entered(lifecycle.Serving):
		s.Members.Transport.KeepConnected(ctx, func() ([]uint64, <-chan struct{}) {
			changed := s.Members.State.Changed()
			return s.Members.Directory.OtherIDs(), changed
		})
	case <-ctx.Done():
	}
}

// silenceTicks is how long a leader may send no heartbeat before it counts as silent.
const silenceTicks = 6

// openPeerPort serves the peer port. Raft connections are rejected until raft runs.
func (s *starter) openPeerPort() error {
	s.server = peer.NewServer(s.Members.Transport, peer.Info{
		Cluster:   peer.Target(s.id.ClusterID),
		Members:   s.Members.State.PeerMembers,
		Version:   func() any { return s.cfg.PeerVersions(s.Life.Reached(lifecycle.Serving), s.Members.State) },
		Running:   s.Members.Directory.Published,
		InSync:    s.Groups.InSync,
		Resting:   s.Mover.Resting,
		Disputed:  s.dispute.calledOld.Load,
		Unused:    s.isUnused,
		AdmitsAll: s.Members.AdmitsAll,
		TokenHash: s.cfg.TokenHash(peer.Target(s.id.ClusterID)),
		Hosts:     s.cfg.PeerHosts,
		Data:      s.Peers.DescribeData,
		Join:      s.Members.Join,
		Store:     s.Peers.SendStore,
		Report:    s.Peers.Report,
		Hashes:    s.Peers.Hashes.Respond,
		Poll:      s.Peers.Poll,
		Sample:    s.Peers.Sample,
	}, s.cfg.Log)
	listeners, err := s.cfg.Listen()
	for _, l := range listeners {
		s.wg.Go(func() {
			if err := s.server.Serve(l); err != nil {
				s.Life.Fail(fmt.Errorf("cluster: serve peers on %s: %w", l.Addr(), err))
			}
		})
	}
	return err
}
