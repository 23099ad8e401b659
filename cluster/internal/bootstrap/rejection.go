package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

// foreignRecheck is the pause between two checks for foreign members, once this member has
// published itself.
const foreignRecheck = time.Minute

// aloneElections is for how many election timeouts a starting member waits for another of its own
// bootstrap, before it accepts that a recovery has removed it.
const aloneElections = 10

// RejectionHandler reacts when other members reject the identity with which this member has started.
type RejectionHandler struct {
	cfg       *Config
	id        *datadir.Identity
	directory *membership.Directory
	life      *lifecycle.State
	foreign   chan rejection // from Refused to Run
	alone     time.Time      // since when checkRecovered has found no member of this bootstrap
}

// rejection is a connection that was rejected by a member of another cluster.
type rejection struct {
	member uint64 // the member that was expected at that address
	err    error
}

// NewRejectionHandler returns a handler that reports fatal rejections to life.
func NewRejectionHandler(cfg *Config, id *datadir.Identity, directory *membership.Directory, life *lifecycle.State) *RejectionHandler {
	return &RejectionHandler{cfg: cfg, id: id, directory: directory, life: life, foreign: make(chan rejection, 1)}
}

// Refused takes the calls of peer.Config.Refused that need no quorum. It never blocks, and may be called concurrently.
func (h *RejectionHandler) Refused(by uint64, err error) {
	switch {
	case errors.Is(err, peer.ErrOtherCluster), errors.Is(err, peer.ErrRecovered):
		// Another cluster uses the member's address, or the initial members disagree. Run finds out.
		select {
		case h.foreign <- rejection{by, err}:
		default:
		}
	case errors.Is(err, peer.ErrOtherFounding):
		// Both sides may hold keys, so neither gives way. Package healthlog reports it.
	default:
		h.life.Fail(fmt.Errorf("cluster: refused where member %x should be: %w", by, err))
	}
}

// Run logs foreign members until ctx ends. It returns an error if this member must stop because of them (see
// checkForeign), but only if the member has never published itself.
func (h *RejectionHandler) Run(ctx context.Context) error {
	logged := map[uint64]string{}
	for {
		var r rejection
		select {
		case r = <-h.foreign:
		case <-ctx.Done():
			return nil
		}
		if errors.Is(r.err, peer.ErrRecovered) {
			h.checkRecovered(ctx)
			continue
		}
		err := h.inspect(ctx, r, logged)
		pause := foreignRecheck
		if !h.directory.Published() {
			if err != nil {
				return err
			}
			pause = queryPause
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil
		}
	}
}

// checkRecovered handles a member that a recovery has made go on without this one. That member may be
// the stale one. So this one counts as removed only if it is starting and finds nobody of its own bootstrap.
func (h *RejectionHandler) checkRecovered(ctx context.Context) {
	if h.life.Reached(lifecycle.Serving) {
		return // package healthlog reports it
	}
	responses := h.cfg.query(ctx, urlsOf(h.directory.Others()), h.cfg.queryTimeout())
	if h.alone.IsZero() || slices.ContainsFunc(responses, func(r response) bool { return r.Founding == h.directory.BootstrapID() }) {
		h.alone = time.Now()
	}
	if time.Since(h.alone) > aloneElections*h.cfg.ElectionTimeout {
		h.life.MarkRemoved()
	}
}

// inspect queries all other members, logs the foreign ones, and returns the result of checkForeign.
// logged holds the cluster id last logged for each member, to avoid repeating a line.
func (h *RejectionHandler) inspect(ctx context.Context, r rejection, logged map[uint64]string) error {
	members := h.directory.Others()
	foreign := findForeign(h.id, members, h.cfg.query(ctx, urlsOf(members), h.cfg.queryTimeout()))
	here := peer.Target(h.id.ClusterID) + ": " + describeMembers(founders(h.id))
	for _, s := range foreign {
		if logged[s.member.ID] == s.Cluster { // the same cluster id implies the same initial members
			continue
		}
		logged[s.member.ID] = s.Cluster
		h.cfg.Log.Warn().Str("name", s.member.Name).Strs("peers", s.member.PeerURLs).Str("here", here).
			Str("there", s.Cluster+": "+describeMembers(s.Members)).Str("help", healthlog.OtherClusterAdvice).
			Msg("a member is of another cluster; this one goes on without it")
	}
	if logged[r.member] == "" { // it has stopped since the rejection
		logged[r.member] = "unknown"
		h.cfg.Log.Warn().Str("name", h.directory.NameOf(r.member)).Err(r.err).Str("here", here).Str("help", healthlog.OtherClusterAdvice).
			Msg("a member is of another cluster; this one goes on without it")
	}
	return h.cfg.checkForeign(h.id, len(members)+1, foreign)
}
