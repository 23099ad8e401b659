package cluster

import (
	"context"
	"maps"
	"slices"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// runMemberLog tells in the log of every member what becomes of the members,
// whoever was asked to change them, until ctx ends.
func (n *Node) runMemberLog(ctx context.Context) {
	select {
	case <-n.life.Entered(lifecycle.Serving): // until then the table goes through what was told long ago
	case <-ctx.Done():
		return
	}
	before, changed := n.meta.look()
	for {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
		var now memberView
		now, changed = n.meta.look()
		for _, e := range before.compare(now) {
			e.log(n.log)
		}
		before = now
	}
}

// memberView is the table of members at a moment.
type memberView struct {
	members map[uint64]record
	change  *change
}

// look returns the members, and a channel that is closed when the table changes.
func (m *meta) look() (memberView, <-chan struct{}) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return memberView{maps.Clone(m.table.Members), m.table.Change}, m.changed
}

// memberEvent is something that became of a member.
type memberEvent struct {
	kind   memberEventKind
	member Member
}

type memberEventKind int

const (
	memberAdding memberEventKind = iota
	memberAdded
	memberRemoving
	memberGone
	memberMoved
)

// compare returns what has become of the members between two views, by ascending id.
// What has begun and ended between them is told as ended, and a member that came and went not at all.
func (v *memberView) compare(now memberView) []memberEvent {
	var events []memberEvent
	all := maps.Clone(v.members)
	maps.Copy(all, now.members)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		was, wasThere := v.members[id]
		is, isThere := now.members[id]
		adding := now.adding(id)
		switch {
		case !isThere:
			events = append(events, memberEvent{memberGone, was.Member})
		case is.Leaving && !was.Leaving:
			events = append(events, memberEvent{memberRemoving, is.Member})
		case !wasThere && adding:
			events = append(events, memberEvent{memberAdding, is.Member})
		case !wasThere, v.adding(id) && !adding:
			events = append(events, memberEvent{memberAdded, is.Member})
		case !slices.Equal(was.PeerURLs, is.PeerURLs):
			events = append(events, memberEvent{memberMoved, is.Member})
		}
	}
	return events
}

// adding reports whether some groups have not taken the addition of a member up yet.
func (v *memberView) adding(id uint64) bool {
	return v.change != nil && !v.change.Remove && v.change.Member == id
}

func (e *memberEvent) log(to zerolog.Logger) {
	log := to.With().Str("member", peer.Target(e.member.ID)).Str("name", e.member.Name).Strs("peers", e.member.PeerURLs).Logger()
	switch e.kind {
	case memberAdding:
		log.Info().Msg("a member is being added")
	case memberAdded:
		log.Info().Msg("a member was added; it takes part once it has started and caught up")
	case memberRemoving:
		log.Info().Msg("a member is being removed")
	case memberGone:
		log.Info().Msg("a member was removed")
	case memberMoved:
		log.Info().Msg("a member has other peer URLs now")
	}
}
