package healthlog

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/cluster/peer"
)

// peerProbeInterval is how often an unreachable member is probed. Raft would not notice its
// return, because it connects only when it has something to send.
const peerProbeInterval = time.Second

// apartAdvice is OtherBootstrapAdvice for a member that serves.
const apartAdvice = "that member was recovered, forced or founded again, and has other keys; this member's data is intact; " +
	"stop that member and check which keys you need from it, then remove it, move its data directory aside and add it again"

// FailedDials carries the ids of unreachable members from the transport to the Monitor. A follower
// learns only of the members that it sends to; a leader sends to all.
type FailedDials chan uint64

// NewFailedDials returns an empty FailedDials.
func NewFailedDials() FailedDials { return make(FailedDials, 16) }

// Record takes the result of a connection attempt, as peer.Config.Dialed. It never blocks.
func (f FailedDials) Record(member uint64, err error) {
	if err == nil {
		return
	}
	select {
	case f <- member:
	default: // the next attempt will be recorded
	}
}

// outage is a period in which one member is unreachable.
type outage struct {
	since    time.Time
	reported outageKind
}

type outageKind int

const (
	notReported outageKind = iota
	otherCluster
	otherBootstrap
	rejected
	unreachable
)

func kindOf(err error) outageKind {
	switch {
	case errors.Is(err, peer.ErrOtherCluster):
		return otherCluster
	case errors.Is(err, peer.ErrOtherFounding):
		return otherBootstrap
	case errors.Is(err, peer.ErrExpelled), errors.Is(err, peer.ErrForeignData):
		return rejected
	}
	return unreachable
}

// watchPeers logs the start and the end of each outage, until ctx ends.
func (m *Monitor) watchPeers(ctx context.Context) {
	outages := map[uint64]*outage{}
	ticker := time.NewTicker(peerProbeInterval)
	defer ticker.Stop()
	for {
		var tick <-chan time.Time
		if len(outages) > 0 {
			tick = ticker.C
		}
		select {
		case <-ctx.Done():
			return
		case id := <-m.FailedDials:
			if outages[id] == nil {
				outages[id] = &outage{since: time.Now()}
			}
		case <-tick:
			for id, o := range outages {
				if time.Since(o.since) >= m.grace() && !m.checkOutage(ctx, id, o) {
					delete(outages, id)
				}
			}
		}
	}
}

// checkOutage probes a member and logs any change. It reports whether the outage continues.
func (m *Monitor) checkOutage(ctx context.Context, id uint64, o *outage) bool {
	member, known := m.Members.Record(id)
	if !known {
		return false // it was removed
	}
	err := m.Transport.Probe(ctx, id)
	log := m.Log.With().Str("member", peer.Target(id)).Str("name", m.Directory.NameOf(id)).Strs("peers", member.PeerURLs).Logger()
	if err == nil {
		if o.reported != notReported {
			log.Info().Stringer("after", time.Since(o.since).Round(time.Second)).Msg("a member can be reached again")
		}
		return false
	}
	kind := kindOf(err)
	// During the start, checkQuorum names the missing members.
	if kind == o.reported || ctx.Err() != nil || m.starting() {
		return true
	}
	o.reported = kind
	switch kind {
	case otherCluster: // logged with more detail where the rejection is handled
	case otherBootstrap:
		log.Warn().Err(err).Str("help", apartAdvice).Msg("a member is of another founding of the cluster; this one goes on without it")
	case rejected:
		log.Warn().Err(err).Msg("a member refuses to talk to this one")
	default:
		if help := m.urlProblem(id, member.PeerURLs, err); help != "" {
			log = log.With().Str("help", help).Logger()
		}
		log.Warn().Err(err).Msg("a member cannot be reached")
	}
	return true
}
