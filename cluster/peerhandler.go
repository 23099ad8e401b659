package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/added"
	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// peerHandler gives the peer port access to this member's replicas, to validate raft messages and to
// serve copies of the stores. The port opens before the replicas exist, so host and groups
// may be used only from lifecycle.StartingReplicas on.
type peerHandler struct {
	self   uint64
	life   *lifecycle.State
	meta   *membership.State
	peers  *membership.Directory
	groups *groupList
	host   *raftlog.Host
	log    zerolog.Logger
}

var _ peer.Replicas = (*peerHandler)(nil)

// Position implements peer.Replicas.
func (h *peerHandler) Position(shard uint64) (peer.Position, bool) {
	if !h.life.Reached(lifecycle.StartingReplicas) {
		return peer.Position{}, false // raft does not run yet
	}
	return h.host.Position(shard)
}

// Log implements peer.Replicas.
func (h *peerHandler) Log(shard, index uint64) (last, term uint64, ok bool) {
	if !h.life.Reached(lifecycle.StartingReplicas) {
		return 0, 0, false
	}
	log, err := h.host.GetLogReader(shard)
	if err != nil {
		return 0, 0, false
	}
	if _, last = log.GetRange(); index <= last {
		term, _ = log.Term(index) // 0 if it is gone
	}
	return last, term, true
}

// Votes implements peer.Replicas.
func (h *peerHandler) Votes(shard uint64) bool {
	return slices.Contains(replica.VotersByShard(h.host)[shard], h.self)
}

// Behind implements peer.Replicas.
func (h *peerHandler) Behind(shard, last, expected uint64) {
	group := catalog.Meta()
	if g := h.groups.byShard(shard); g != nil {
		group = g.Entry
	}
	h.life.Fail(fmt.Errorf("cluster: the log of group %s ends at %d, but its leader knows that it went to %d: the data directory was rolled back; %s",
		group.Name(), last, expected, datadir.RejoinAdvice))
}

// CheckProposal implements peer.Replicas.
func (h *peerHandler) CheckProposal(shard, member uint64, c *peer.Claim, command []byte) error {
	if shard == catalog.MetaShard {
		return membership.CheckCommand(command, added.Names()...)
	}
	err := h.groups.byShard(shard).checkEntry(command, member, c.Boots) // it has a Position, so it is in the list
	if err == nil && c.Posts {
		// Its raft forwards only what was queued there while it led. That may be long ago, if its disk stalled.
		return peer.ErrRelayed
	}
	return err
}

// sendStore writes a snapshot of a store for a member that is rebuilding its own.
func (h *peerHandler) sendStore(ctx context.Context, q peer.StoreRequest, w io.Writer) error {
	if !h.life.Reached(lifecycle.StartingReplicas) {
		return errors.New("cluster: this member has not opened its stores yet; try another one or again")
	}
	groups, _ := h.groups.running()
	i := slices.IndexFunc(groups, func(g *group) bool { return g.Number() == q.Group })
	if i < 0 && !h.life.Reached(lifecycle.Serving) {
		return errors.New("cluster: this member does not run that group yet; try another one or again")
	}
	if i < 0 {
		return &peer.RefusedError{Reason: "cluster: there is no such group"}
	}
	// A member that had a store has started before, so an up-to-date table has its instance.
	switch r, _ := h.meta.Record(q.Member); {
	case r.Instance == 0 && !h.life.Reached(lifecycle.Serving):
		return errors.New("cluster: this member does not know all members yet; try another one or again")
	case r.Instance == 0:
		return &peer.RefusedError{Reason: "cluster: no member that has started has this id"}
	}
	if err := h.peers.Admit(q.Member, q.Claim); err != nil {
		return &peer.RefusedError{Reason: err.Error()}
	}
	g := groups[i]
	// After a ReadIndex the store is new enough for any member's log. Without a quorum it may still
	// be, and the receiver checks that.
	if h.life.Reached(lifecycle.Serving) {
		if err := g.ReadIndex(ctx); err != nil {
			h.log.Warn().Err(err).Any("group", g.Label()).Msg("a store is given away that may be behind")
		}
	}
	snap, err := g.Store.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	h.log.Info().Str("member", peer.Target(q.Member)).Any("group", g.Label()).Msg("a member that lost a store gets this one's")
	return snap.WriteTo(w, ctx.Done())
}
