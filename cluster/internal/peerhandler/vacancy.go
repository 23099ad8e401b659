package peerhandler

import (
	"slices"

	"github.com/witan-kv/witan/cluster/internal/catchup"
	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// VoterStates responds to leadership.VacancySubject. It leaves out the replicas that do not vote or get no raft
// messages. It reports nothing before the logs are replayed, because until then the voters are those of the past.
func (h *Handler) VoterStates() leadership.VoterStates {
	states := leadership.VoterStates{}
	if !h.Life.Reached(lifecycle.CatchingUp) || !h.Groups.Replayed() {
		return states
	}
	voters := replica.VotersByShard(h.Groups.Host)
	self, _ := h.Members.State.Record(h.Members.Identity.MemberID)
	for _, r := range h.Groups.Replicas() {
		at, running := h.Position(r.Shard)
		if !running || !slices.Contains(voters[r.Shard], r.Self) {
			continue
		}
		last := r.LastLeader()
		_, lastTerm, _ := h.Log(r.Shard, at.Last)
		states[r.Shard] = leadership.VoterState{
			Leader:      last,
			LeaderGone:  last != 0 && last != r.Self && h.Members.Transport.Link(last).Gone(),
			Term:        at.Term,
			LastTerm:    lastTerm,
			LastIndex:   at.Last,
			MayCampaign: h.hasApplied(r.Shard, at.Commit),
			Leaving:     self.Leaving,
			Priority:    h.Members.Dialer.Ranks.Priority(),
		}
	}
	return states
}

// hasApplied reports whether a replica has applied its log up to commit. Dragonboat lets no other replica campaign.
func (h *Handler) hasApplied(shard, commit uint64) bool {
	installs := func(p catchup.Progress) bool { return p.Group.Shard == shard && p.Step == catchup.Install }
	if slices.ContainsFunc(h.Groups.Transfers.Active(), installs) {
		return false
	}
	applied, hasStore := h.Applied(shard)
	return !hasStore || h.Groups.Host.SkipEmpty(shard, applied, commit) >= commit
}
