package membership

import (
	"context"
	"maps"
	"slices"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// LogChanges logs the additions, removals and moves of members until ctx ends. It runs on every
// member, whichever of them received the request.
func LogChanges(ctx context.Context, state *State, life *lifecycle.State, log zerolog.Logger) {
	select {
	case <-life.Entered(lifecycle.Serving): // until then the table replays old changes
	case <-ctx.Done():
		return
	}
	changed, before := state.Changed(), state.Table()
	for {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
		changed = state.Changed()
		after := state.Table()
		logDifferences(log, &before, &after)
		before = after
	}
}

// logDifferences logs one line for each member that differs between two tables. A change that began
// and ended between them is logged as complete. A member that is in neither table is not logged.
func logDifferences(log zerolog.Logger, before, after *Table) {
	all := maps.Clone(before.Members)
	maps.Copy(all, after.Members)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		old, existed := before.Members[id]
		r := all[id]
		log := log.With().Str("member", peer.Target(id)).Str("name", r.Name).Strs("peers", r.PeerURLs).Logger()
		switch added := !existed || before.adding(id) && !after.adding(id); {
		case !has(after.Members, id):
			log.Info().Msg("a member was removed")
		case r.Leaving && !old.Leaving:
			log.Info().Msg("a member is being removed")
		case !existed && after.adding(id):
			log.Info().Msg("a member is being added")
		case added && r.IsLearner:
			log.Info().Msg("a learner was added; it does not vote until it is promoted")
		case added:
			log.Info().Msg("a member was added; it takes part once it has started and caught up")
		case old.IsLearner && !r.IsLearner:
			log.Info().Msg("a learner was promoted")
		case !slices.Equal(old.PeerURLs, r.PeerURLs):
			log.Info().Msg("a member has other peer URLs now")
		}
	}
}

// adding reports whether the addition of a member is in progress.
func (t *Table) adding(id uint64) bool { return t.changeOf(id) != 0 && !t.Change.Remove }
