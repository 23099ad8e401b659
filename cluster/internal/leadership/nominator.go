package leadership

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// When a leader's process ends, its kernel closes its connections and refuses new ones. Its followers then need not
// wait for an election timeout, and nor need members that all start at once. They poll each other, and one of them
// nominates a single candidate with raft's TimeoutNow, so the votes do not split. vacancy.go has the rules.
//
// Safety is raft's own: a voter may campaign at any time, and still needs its votes. A wrong nomination costs an
// election, and a missed one costs the usual timeout. That holds only while no guarantee rests on the election
// timeout. Reads under a leader's lease would rest on it, because a nominee's voters do not wait for that lease.
//
// A shorter election timeout would be simpler, but it cannot tell a dead leader from a slow one.

// VacancySubject is the subject of the poll to which members respond with VoterStates. It is part of the peer protocol.
const VacancySubject = "vacancy"

// firstPollPause is the pause after the first poll. The voters notice a crash within about that time of each other.
const firstPollPause = time.Millisecond

// Nominator starts elections without the election timeout. Each member runs one. All exported fields are required.
type Nominator struct {
	Groups  func() []*replica.Replica
	States  func() VoterStates // this member's response to the poll
	Members *membership.Manager

	latest map[uint64]nomination // by shard
}

// Run looks for vacancies at the start, and whenever a member has lost its last connection, until ctx ends.
func (n *Nominator) Run(ctx context.Context) {
	n.latest = map[uint64]nomination{}
	for ctx.Err() == nil {
		n.fillVacancies(ctx)
		select {
		case <-n.Members.Transport.Departed():
		case <-ctx.Done():
		}
	}
}

// fillVacancies polls while a leader is missing. It gives up after an election timeout, because raft's own
// elections begin then, and a nominee could split their votes.
func (n *Nominator) fillVacancies(ctx context.Context) {
	for began := time.Now(); time.Since(began) < n.Members.MetaGroup.ElectionTimeout; {
		missing := n.missingLeaders()
		if len(missing) == 0 {
			return
		}
		for _, leader := range missing {
			if leader != 0 && !n.Members.Transport.Link(leader).Gone() {
				n.Members.Transport.Redial(leader)
			}
		}
		n.poll(ctx)
		select {
		case <-time.After(firstPollPause + time.Since(began)/8):
		case <-n.Members.Transport.Departed():
			began = time.Now()
		case <-ctx.Done():
			return
		}
	}
}

// missingLeaders returns the last leaders that have no connection to this member, and 0 for a group that has had none.
func (n *Nominator) missingLeaders() (missing []uint64) {
	for _, r := range n.Groups() {
		leader := r.LastLeader()
		if leader == r.Self {
			continue
		}
		if leader == 0 || !n.Members.Transport.Link(leader).Inbound {
			missing = append(missing, leader)
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

// poll asks the voters of the groups that lack a leader here, and sends the nominations that fall to this member.
func (n *Nominator) poll(ctx context.Context) {
	m, own := n.Members, n.States()
	voters := replica.VotersByShard(m.MetaGroup.Host)
	maps.DeleteFunc(voters, func(shard uint64, _ []uint64) bool {
		state, ok := own[shard]
		return !ok || !state.leaderless()
	})
	unreached := m.Unreached() // a voter whose machine is off would delay each poll to its limit
	var asked []uint64
	for _, ids := range voters {
		for _, id := range ids {
			if !slices.Contains(asked, id) && !slices.Contains(unreached, id) {
				asked = append(asked, id)
			}
		}
	}

	ctx, cancel := context.WithTimeout(ctx, m.MetaGroup.ElectionTimeout/4)
	defer cancel()
	responses := maps.Collect(membership.Poll(ctx, m, asked, VacancySubject, own))
	n.send(nominate(m.MetaGroup.Self, voters, responses, n.latest, m.RankOf))
}

// send passes nominations to their members. It logs those that are new.
func (n *Nominator) send(nominations map[uint64]nomination) {
	terms := map[uint64]map[uint64]uint64{} // by member and shard
	isNew := map[uint64]bool{}              // by member
	for shard, to := range nominations {
		if terms[to.member] == nil {
			terms[to.member] = map[uint64]uint64{}
		}
		terms[to.member][shard] = to.term
		isNew[to.member] = isNew[to.member] || n.latest[shard] != to
		n.latest[shard] = to
	}
	for member := range terms {
		n.Members.Transport.Nominate(member, terms[member])
		if isNew[member] {
			n.Members.Log.Info().Str("candidate", n.Members.Directory.NameOf(member)).Int("groups", len(terms[member])).
				Msg("the voters agree that no leader is running, so an election begins at once")
		}
	}
}
