package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// The log tells when another member cannot be reached, or is not what it should be,
// and when that is over: a line for a change, however often raft tries to connect.
// A member hears of those it talks to; the leader talks to all.

// peerLook is how often a member that could not be reached is tried again.
const peerLook = time.Second

// dial is how an attempt to connect to a member ended.
type dial struct {
	member uint64
	err    error
}

// dialed hears from the transport how an attempt to connect has ended. It does not wait.
func (n *Node) dialed(member uint64, err error) {
	if err == nil {
		return // runPeerLog finds out itself when a member is back
	}
	select {
	case n.dials <- dial{member, err}:
	default: // there will be more
	}
}

// outage is a member that cannot be reached.
type outage struct {
	since time.Time
	told  string // what was told of it, "" if nothing
}

// runPeerLog writes the lines about other members until ctx ends.
func (n *Node) runPeerLog(ctx context.Context) {
	outages := map[uint64]*outage{}
	ticker := time.NewTicker(peerLook)
	defer ticker.Stop()
	for {
		var look <-chan time.Time
		if len(outages) > 0 {
			look = ticker.C
		}
		select {
		case <-ctx.Done():
			return
		case d := <-n.dials:
			if outages[d.member] == nil {
				outages[d.member] = &outage{since: time.Now()}
			}
		case <-look:
			for member, o := range outages {
				if time.Since(o.since) >= n.cfg.patience() && !n.follow(ctx, member, o) {
					delete(outages, member)
				}
			}
		}
	}
}

// follow tries a member again and tells what has changed. It reports whether the outage goes on.
func (n *Node) follow(ctx context.Context, member uint64, o *outage) bool {
	m, known := n.meta.member(member)
	if !known {
		return false // it was removed
	}
	err := n.transport.Probe(ctx, member)
	log := n.log.With().Str("member", peer.Target(member)).Str("name", n.nameOf(member)).Strs("peers", m.PeerURLs).Logger()
	if err == nil {
		if o.told != "" {
			log.Info().Stringer("after", time.Since(o.since).Round(time.Second)).Msg("a member can be reached again")
		}
		return false
	}
	what := outageOf(err)
	if what == o.told || ctx.Err() != nil || !n.life.Reached(lifecycle.Serving) { // until then the line about the quorum names who is missing
		return true
	}
	o.told = what
	switch what {
	case foreign: // runStrangers tells more
	case refusing:
		log.Warn().Err(err).Msg("a member refuses to talk to this one")
	default:
		log.Warn().Err(err).Msg("a member cannot be reached")
	}
	return true
}

// Kinds of outages.
const (
	foreign  = "foreign"
	refusing = "refusing"
	silent   = "silent"
)

// outageOf tells what kind of outage an error of a connection is.
func outageOf(err error) string {
	switch {
	case errors.Is(err, peer.ErrOtherCluster):
		return foreign
	case isAny(err, peer.ErrExpelled, peer.ErrForeignData):
		return refusing
	}
	return silent
}
