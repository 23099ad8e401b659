package peerhandler

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/cluster/internal/groupset"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// SendStore writes a snapshot of a store for a member that is rebuilding its own.
func (h *Handler) SendStore(ctx context.Context, q peer.StoreRequest, w io.Writer) error {
	if !h.Life.Reached(lifecycle.StartingReplicas) {
		return errors.New("cluster: this member has not opened its stores yet; try another one or again")
	}
	if !h.Hashes.AwaitRelease() {
		return errors.New("cluster: this member stops; try another one")
	}
	groups, _ := h.Groups.Running()
	i := slices.IndexFunc(groups, func(g *groupset.Group) bool { return g.Number() == q.Group })
	unknown := i < 0 && q.Group != groupset.NoStore
	if unknown && !h.Life.Reached(lifecycle.Serving) {
		return errors.New("cluster: this member does not run that group yet; try another one or again")
	}
	if unknown {
		return &peer.RefusedError{Reason: "cluster: there is no such group"}
	}
	// A member that had a store has started before, so an up-to-date table has its instance.
	switch r, _ := h.Members.State.Record(q.Member); {
	case r.Instance == 0 && !h.Life.Reached(lifecycle.Serving):
		return errors.New("cluster: this member does not know all members yet; try another one or again")
	case r.Instance == 0:
		return &peer.RefusedError{Reason: "cluster: no member that has started has this id"}
	}
	if err := h.Members.Directory.Admit(q.Member, q.Claim); err != nil {
		return &peer.RefusedError{Reason: err.Error()}
	}
	for _, g := range groups { // the member falls behind in all groups while it fetches any store
		g.Followers.Asks(q.Member)
	}
	if q.Group == groupset.NoStore {
		return nil
	}
	g := groups[i]
	if g.Followers.Paused(q.Member) {
		return fmt.Errorf("%w; try another member, or later", groupset.ErrSlowReader)
	}
	// After a ReadIndex the store is new enough for any member's log. Without a quorum it may still
	// be, and the receiver checks that.
	if h.Life.Reached(lifecycle.Serving) {
		if err := g.ReadIndex(ctx); err != nil {
			h.Members.Log.Warn().Err(err).Any("group", g.Label()).Msg("a store is given away that may be behind")
		}
	}
	snap, err := g.Store.Snapshot()
	if err != nil {
		return err
	}
	h.Members.Log.Info().Str("member", peer.Target(q.Member)).Any("group", g.Label()).Msg("a member that lost a store gets this one's")
	t := h.Groups.Transfers.Begin(catchup.Progress{Step: catchup.Send, Group: g.Entry, Peer: q.Member, Total: h.Groups.SnapshotBytes(g)})
	if err = h.Groups.CopySnapshot(io.MultiWriter(w, t), snap, ctx.Done()); errors.Is(err, groupset.ErrSlowReader) {
		g.Followers.GiveUp(q.Member, catchup.ForDisk)
	}
	t.End(err == nil)
	return err
}
