package healthlog

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/beat"
)

// linkPollInterval is how often the state of the links is read.
const linkPollInterval = time.Second

// apartAdvice is OtherBootstrapAdvice for a member that serves.
const apartAdvice = "that member was recovered, forced or founded again, and has other keys; this member's data is intact; " +
	"stop that member and check which keys you need from it, then remove it, move its data directory aside and add it again"

// Reaches reports whether this member is in contact with another. Where one leads the other only raft's messages
// count, because a member whose raft stands still keeps its connections.
func (m *Monitor) Reaches(id uint64) bool {
	if _, alive := m.Transport.Alive(id); alive || m.expectsTraffic(id) {
		return alive
	}
	return m.Transport.Link(id).Err == nil
}

func (m *Monitor) expectsTraffic(id uint64) bool {
	return slices.ContainsFunc(m.Replicas(), func(r *replica.Replica) bool {
		leader, _, _ := r.Leader()
		return leader == id || leader == r.Self
	})
}

// outage is a period in which no connection to one member can be opened.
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
	onlyOpenConnections
)

func kindOf(link peer.Link) outageKind {
	switch err := link.Err; {
	case err == nil:
		return onlyOpenConnections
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
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(linkPollInterval):
		}
		others := m.Directory.OtherIDs()
		maps.DeleteFunc(outages, func(id uint64, _ *outage) bool { return !slices.Contains(others, id) })
		for _, id := range others {
			switch link, o := m.Transport.Link(id), outages[id]; {
			case link.DialErr == nil:
				if delete(outages, id); o != nil && o.reported != notReported {
					m.logAbout(id).Info().Stringer("after", time.Since(o.since).Round(time.Second)).Msg("a member can be reached again")
				}
			case o == nil:
				outages[id] = &outage{since: time.Now()}
			case time.Since(o.since) >= m.grace() && !m.starting(): // during the start, checkQuorum names the missing members
				m.logOutage(id, o, link)
			}
		}
	}
}

func (m *Monitor) logAbout(id uint64) *zerolog.Logger {
	member, _ := m.Members.Record(id)
	return new(m.Log.With().Str("member", peer.Target(id)).Str("name", m.Directory.NameOf(id)).Strs("peers", member.PeerURLs).Logger())
}

// logOutage logs an outage if its kind has changed.
func (m *Monitor) logOutage(id uint64, o *outage, link peer.Link) {
	kind, err := kindOf(link), link.DialErr
	if kind == o.reported {
		return
	}
	o.reported = kind
	log := *m.logAbout(id)
	switch kind {
	case otherCluster: // logged with more detail where the rejection is handled
	case otherBootstrap:
		log.Warn().Err(err).Str("help", apartAdvice).Msg("a member is of another founding of the cluster; this one goes on without it")
	case rejected:
		log.Warn().Err(err).Msg("a member refuses to talk to this one")
	case onlyOpenConnections:
		log.Warn().Err(err).Msg("a member takes no new connections; the open connections still work")
	default:
		member, _ := m.Members.Record(id)
		if help := m.urlProblem(id, member.PeerURLs, err); help != "" {
			log = log.With().Str("help", help).Logger()
		}
		log.Warn().Err(err).Msg("a member cannot be reached")
	}
}
