package cluster

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// rebuildSources returns the peer URLs at which to ask for a copy of a damaged store. The stores
// are opened before the member table is loaded, so the URLs come from the identity and the flags.
func rebuildSources(cfg *Config, id *datadir.Identity) []string {
	var urls []string
	add := func(more []string) {
		for _, u := range more {
			if !slices.Contains(urls, u) && !slices.Contains(cfg.AdvertisePeerURLs, u) {
				urls = append(urls, u)
			}
		}
	}
	for _, c := range id.Contacts {
		add(c.PeerURLs)
	}
	for _, p := range cfg.InitialCluster {
		add(p.URLs)
	}
	for _, m := range id.Members {
		if m.ID != id.MemberID {
			add(m.PeerURLs)
		}
	}
	return urls
}

// sendStore writes a snapshot of a store for a member that is rebuilding its own.
func (n *Node) sendStore(ctx context.Context, q peer.StoreRequest, w io.Writer) error {
	if !n.life.Reached(lifecycle.StartingReplicas) {
		return errors.New("cluster: this member has not opened its stores yet; try another one or again")
	}
	if q.Group < 0 || q.Group >= len(n.keys.Groups) {
		return &peer.RefusedError{Reason: "cluster: there is no such group"}
	}
	// A member that had a store has started before, so an up-to-date table has its instance.
	switch r, _ := n.meta.Record(q.Member); {
	case r.Instance == 0 && !n.life.Reached(lifecycle.Serving):
		return errors.New("cluster: this member does not know all members yet; try another one or again")
	case r.Instance == 0:
		return &peer.RefusedError{Reason: "cluster: no member that has started has this id"}
	}
	if err := n.peers.Admit(q.Member, q.Claim); err != nil {
		return &peer.RefusedError{Reason: err.Error()}
	}
	g := n.keys.Groups[q.Group]
	// After a ReadIndex the store is new enough for any member's log. Without a quorum it may still
	// be, and the receiver checks that.
	if n.life.Reached(lifecycle.Serving) {
		if err := g.ReadIndex(ctx); err != nil {
			n.log.Warn().Err(err).Int("group", g.ID).Msg("a store is given away that may be behind")
		}
	}
	snap, err := g.Store.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	n.log.Info().Str("member", peer.Target(q.Member)).Int("group", g.ID).Msg("a member that lost a store gets this one's")
	return snap.WriteTo(w, ctx.Done())
}
