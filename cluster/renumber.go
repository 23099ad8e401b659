package cluster

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/numbering"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
)

// renumber raises the indexes, the revision and the version of the users of a restored cluster above all
// that clients can have seen (package numbering). Its founders were restored one by one and must stay
// equal, so this goes through the logs. Every member does it before it first serves; only the first has
// an effect. A recovered cluster, which has ancestors, was renumbered offline.
func (n *Node) renumber(ctx context.Context, groups []*group) error {
	if n.id.Published || n.id.Lineage == "" || len(n.id.Ancestors) > 0 || n.id.FirstVersion < formats.ClusterContinuity {
		return nil
	}
	first, err := n.agreeOnFirstNumber(ctx, groups)
	if err != nil {
		return err
	}
	for _, g := range n.keys.Groups {
		if _, err := g.Proposer.Do(ctx, &store.Command{Op: store.OpRenumber, PrevIndex: first}); err != nil {
			return err
		}
	}
	for _, g := range groups {
		if g.space == nil {
			continue
		}
		if _, err := g.space.Proposer.Do(ctx, &flat.Command{Op: flat.Renumber(first)}); err != nil {
			return err
		}
	}
	n.log.Info().Uint64("number", first).Msg("the indexes and revisions of the restored cluster begin above this number")
	return nil
}

// agreeOnFirstNumber returns the cluster's first number, and proposes one if there is none. A member whose
// clock is of no use lets the other founders go first.
func (n *Node) agreeOnFirstNumber(ctx context.Context, groups []*group) (uint64, error) {
	highest := n.meta.Auth().Flat.Version
	for _, g := range groups {
		index, _ := g.Store.Position()
		highest = max(highest, index)
	}
	var patience time.Duration
	if len(n.id.Members) > 1 && !numbering.ClockServes(n.cfg.WallClock(), highest) {
		patience = n.metaGroup.Timeout
	}
	for turn := time.After(patience); ; {
		changed := n.meta.Changed()
		if first := n.meta.Table().FirstNumber; first != 0 {
			return first, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		case <-turn:
			if err := n.members.Renumber(ctx, numbering.First(n.cfg.WallClock(), highest, n.log)); err != nil {
				return 0, err
			}
		}
	}
}
