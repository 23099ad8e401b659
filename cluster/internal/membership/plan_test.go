package membership

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/lni/dragonboat/v4"

	"github.com/witan-kv/witan/cluster/internal/groupid"
)

// simGroup simulates the raft membership of one group.
type simGroup struct {
	shard            uint64
	voters, learners map[uint64]string
	gone             map[uint64]struct{}
	leader           uint64
}

func (g *simGroup) membership() *dragonboat.Membership {
	return &dragonboat.Membership{Nodes: g.voters, NonVotings: g.learners, Removed: g.gone}
}

// All groups converge to the table, in whatever order their leaders work or are replaced. No group
// loses its last voter, and a member leaves the meta group last.
func TestReconcileConverges(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(1, seed))
		m := founded(t, 1+r.IntN(4), 1+r.IntN(4))
		s := newSimulation(m)
		next := uint64(100)
		for range 200 {
			switch members := m.table.members(); r.IntN(6) {
			case 0:
				next++
				do(t, m, add(next, r.IntN(2) == 0))
			case 1:
				do(t, m, remove(members[r.IntN(len(members))].ID, r.IntN(2) == 0))
			case 2: // a member starts
				id := members[r.IntN(len(members))].ID
				do(t, m, command{Op: opPublish, ID: id, Name: "x", Instance: id, Boots: m.table.Members[id].Boots + 1})
			default:
				s.work(t, r, s.groups[r.IntN(len(s.groups))], fmt.Sprint("seed ", seed))
			}
		}
		for range 400 {
			s.work(t, r, s.groups[r.IntN(len(s.groups))], fmt.Sprint("seed ", seed))
		}
		s.check(t, fmt.Sprint("seed ", seed))
	}
}

type simulation struct {
	m      *State
	groups []*simGroup
}

func newSimulation(m *State) *simulation {
	s := &simulation{m: m}
	for i := range len(m.table.Replicas) + 1 {
		g := &simGroup{shard: uint64(groupid.MetaShard + i), voters: map[uint64]string{}, learners: map[uint64]string{}, gone: map[uint64]struct{}{}}
		for _, mb := range m.table.members() {
			g.voters[mb.ID] = ""
		}
		s.groups = append(s.groups, g)
	}
	return s
}

// work executes one step in a group, sometimes under a new leader.
func (s *simulation) work(t *testing.T, r *rand.Rand, g *simGroup, what string) {
	t.Helper()
	if _, ok := g.voters[g.leader]; !ok || r.IntN(5) == 0 {
		voters := slices.Sorted(maps.Keys(g.voters))
		g.leader = voters[r.IntN(len(voters))]
	}
	p := s.m.table.plan(s.m.table.groups()[g.shard-groupid.MetaShard])
	have := g.membership()
	switch st := p.next(have, g.leader); st.kind {
	case stepAddLearner:
		g.learners[st.member] = ""
	case stepPromote:
		delete(g.learners, st.member)
		g.voters[st.member] = ""
	case stepHandOver:
		others := slices.DeleteFunc(slices.Sorted(maps.Keys(g.voters)), func(id uint64) bool { return id == st.member })
		if len(others) == 0 {
			t.Fatalf("%s: group %d: %x is to hand over to nobody", what, g.shard, st.member)
		}
		g.leader = others[r.IntN(len(others))]
	case stepRemove:
		delete(g.voters, st.member)
		delete(g.learners, st.member)
		g.gone[st.member] = struct{}{}
		if len(g.voters) == 0 {
			t.Fatalf("%s: group %d lost its last voter", what, g.shard)
		}
		if g.shard == groupid.MetaShard {
			for _, other := range s.groups {
				if _, ok := other.gone[st.member]; !ok {
					t.Fatalf("%s: the meta group let go of %x before group %d did", what, st.member, other.shard)
				}
			}
		}
	case stepReached:
		do(t, s.m, command{Op: opReached, Change: p.change.ID, Shard: g.shard})
	}
}

// check verifies that no change is pending and that all groups match the table.
func (s *simulation) check(t *testing.T, what string) {
	t.Helper()
	if c := s.m.table.Change; c != nil {
		t.Errorf("%s: %s", what, s.m.table.describeChange())
	}
	for _, g := range s.groups {
		for _, mb := range s.m.table.members() {
			_, voter := g.voters[mb.ID]
			_, learner := g.learners[mb.ID]
			if voter == learner || voter != (mb.Name != "") {
				t.Errorf("%s: group %d: member %x %q is voter: %v, learner: %v", what, g.shard, mb.ID, mb.Name, voter, learner)
			}
		}
		if got, want := len(g.voters)+len(g.learners), len(s.m.table.members()); got != want {
			t.Errorf("%s: group %d has %d replicas, want %d", what, g.shard, got, want)
		}
	}
}
