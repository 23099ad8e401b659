package startup

import (
	"cmp"
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupset"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/flat"
)

// renumber raises the indexes, the revision and the version of the users of a restored cluster above all
// that clients can have seen (package startindex). Its initial members were restored one by one and must stay
// equal, so this goes through the logs. Every member does it before it first serves; only the first has
// an effect. A recovered cluster, which has ancestors, was renumbered offline.
func (s *starter) renumber(ctx context.Context, groups []*groupset.Group) error {
	if s.id.Published || s.id.Lineage == "" || len(s.id.Ancestors) > 0 || s.id.FirstVersion < formats.ClusterContinuity {
		return nil
	}
	if s.id.Marked(datadir.Numbered) {
		return s.Members.Renumber(ctx, 1) // it raises nothing, and keeps a member of 0.4.0 from proposing its clock
	}
	first, err := s.agreeOnFirstNumber(ctx, groups)
	if err != nil {
		return err
	}
	for _, g := range s.Groups.Keys.Groups {
		if _, err := g.Proposer.Do(ctx, store.Command{Op: store.OpRenumber, PrevIndex: first}); err != nil {
			return err
		}
	}
	for _, g := range groups {
		if g.V3 == nil {
			continue
		}
		if _, err := g.V3.Proposer.Do(ctx, flat.Command{Op: flat.Renumber(first)}); err != nil {
			return err
		}
	}
	s.cfg.Log.Info().Uint64("number", first).Msg("the indexes and revisions of the restored cluster begin above this number")
	return nil
}

// continueTerms sets the offset of the raft terms and indexes that clients see. It must follow renumber.
func (s *starter) continueTerms() {
	if s.id.Marked(datadir.Continued) {
		s.Members.MetaGroup.Offset.Set(cmp.Or(s.Members.State.Table().FirstNumber, s.id.FirstIndex))
	}
}

// agreeOnFirstNumber returns the cluster's first number, and proposes one if there is none. A member whose
// clock is of no use lets the other initial members go first.
func (s *starter) agreeOnFirstNumber(ctx context.Context, groups []*groupset.Group) (uint64, error) {
	highest := s.Members.State.Auth().V3.Version
	for _, g := range groups {
		index, _ := g.Store.Position()
		highest = max(highest, index)
	}
	var patience time.Duration
	if len(s.id.Members) > 1 && !origin.ClockServes(s.cfg.GroupSet.V3Config.WallClock(), highest) {
		patience = s.Members.MetaGroup.Timeout
	}
	for turn := time.After(patience); ; {
		changed := s.Members.State.Changed()
		if first := s.Members.State.Table().FirstNumber; first != 0 {
			return first, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		case <-turn:
			if err := s.Members.Renumber(ctx, origin.First(s.cfg.GroupSet.V3Config.WallClock(), highest, s.cfg.Log)); err != nil {
				return 0, err
			}
		}
	}
}
