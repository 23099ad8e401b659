package membership

import (
	"maps"
	"slices"

	"github.com/lni/dragonboat/v4"

	"github.com/witan-kv/witan/cluster/internal/groupid"
)

// stepKind names an action of a group's leader. The names appear in the log.
type stepKind string

const (
	stepNone       stepKind = ""
	stepAddLearner stepKind = "add learner"
	stepPromote    stepKind = "promote"
	stepHandOver   stepKind = "hand over" // transfer the leadership before leaving
	stepRemove     stepKind = "remove"
	stepReached    stepKind = "reached" // record that this group has applied the change
)

type step struct {
	kind   stepKind
	member uint64
}

// plan is the desired membership of one group. Its methods are pure functions.
type plan struct {
	shard    uint64
	replicas []uint64        // members that should hold a replica, ascending
	ready    map[uint64]bool // members that may become voters
	change   *change         // the change in progress, or nil
}

// plan returns the desired membership of a group.
func (t *Table) plan(group groupid.Entry) plan {
	p := plan{shard: group.Shard, replicas: slices.Sorted(slices.Values(t.replicasOf(group))), ready: make(map[uint64]bool), change: t.Change}
	for _, id := range p.replicas {
		r := t.Members[id]
		p.ready[id] = r.Started() && !r.IsLearner
	}
	return p
}

// next returns the step that brings the group's raft membership closer to the plan. self is the
// group's leader.
func (p *plan) next(have *dragonboat.Membership, self uint64) step {
	for _, id := range p.replicas {
		if !has(have.Nodes, id) && !has(have.NonVotings, id) && !has(have.Removed, id) {
			return step{stepAddLearner, id}
		}
	}
	if c := p.change; c != nil && slices.Contains(c.Pending, p.shard) && c.reachedBy(have) {
		return step{stepReached, c.Member}
	}
	// Promote before removing: the leaving member may be the only voter.
	for _, id := range p.replicas {
		if has(have.NonVotings, id) && p.ready[id] {
			return step{stepPromote, id}
		}
	}
	leaving, ok := p.leaving(have)
	switch {
	case !ok || has(have.Nodes, leaving) && len(have.Nodes) == 1:
		return step{}
	case leaving == self:
		return step{stepHandOver, leaving}
	}
	return step{stepRemove, leaving}
}

// reachedBy reports whether a group has applied the change.
func (c *change) reachedBy(have *dragonboat.Membership) bool {
	present := has(have.Nodes, c.Member) || has(have.NonVotings, c.Member)
	if c.Remove {
		return !present && has(have.Removed, c.Member)
	}
	return present
}

// leaving returns a member to remove from the group. A member that the group has never had is
// removed too, so that a delayed request to add it fails.
func (p *plan) leaving(have *dragonboat.Membership) (uint64, bool) {
	if !p.mayLeave() {
		return 0, false
	}
	present := slices.Sorted(maps.Keys(have.Nodes))
	present = slices.AppendSeq(present, maps.Keys(have.NonVotings))
	for _, id := range present {
		if !slices.Contains(p.replicas, id) {
			return id, true
		}
	}
	if c := p.change; c != nil && c.Remove && !has(have.Removed, c.Member) {
		return c.Member, true
	}
	return 0, false
}

// mayLeave reports whether replicas may be removed from the group now. A member leaves the meta
// group last, because it needs that group to follow its own removal.
func (p *plan) mayLeave() bool {
	c := p.change
	return p.shard != groupid.MetaShard || c == nil || !c.Remove || c.onlyMetaPending()
}

func has[V any](m map[uint64]V, id uint64) bool {
	_, ok := m[id]
	return ok
}
