package leadership

import (
	"maps"
	"testing"

	"github.com/witan-kv/witan/cluster/leadrank"
)

const (
	coordinator = 1
	crashed     = 9
)

// with returns a follower of the crashed leader in term 5, whose log ends at 100, after some changes.
func with(changes ...func(*VoterState)) VoterState {
	s := VoterState{Leader: crashed, LeaderGone: true, Term: 5, LastTerm: 5, LastIndex: 100, MayCampaign: true}
	for _, change := range changes {
		change(&s)
	}
	return s
}

func follows(s *VoterState)   { s.LeaderGone = false }
func starts(s *VoterState)    { s.Leader, s.LeaderGone = 0, false }
func longer(s *VoterState)    { s.LastIndex++ }
func older(s *VoterState)     { s.Term, s.LastTerm, s.LastIndex = 4, 4, 200 }
func voted(s *VoterState)     { s.Term++ }
func ledSince(s *VoterState)  { s.Term, s.LastTerm = 6, 6 }
func applies(s *VoterState)   { s.MayCampaign = false }
func leaves(s *VoterState)    { s.Leaving = true }
func preferred(s *VoterState) { s.Priority = 1 }

func TestNominate(t *testing.T) {
	type states = map[uint64]VoterState
	three, five := []uint64{1, 2, crashed}, []uint64{1, 2, 3, 4, crashed}
	for name, tt := range map[string]struct {
		voters  []uint64
		states  states
		latest  nomination
		failing uint64
		want    nomination
	}{
		"a majority agrees":        {voters: three, states: states{1: with(), 2: with()}, want: nomination{2, 5}},
		"a minority":               {voters: five, states: states{1: with(), 2: with()}},
		"half":                     {voters: []uint64{1, 2, 3, crashed}, states: states{1: with(), 2: with()}},
		"a learner does not count": {voters: three, states: states{1: with(), 7: with()}},
		"a veto":                   {voters: five, states: states{1: with(), 2: with(), 3: with(), 4: with(follows)}},
		"another member decides":   {voters: []uint64{0, 1, crashed}, states: states{0: with(), 1: with()}},

		"all start":                    {voters: three, states: states{1: with(starts), 2: with(starts), crashed: with(starts)}, want: nomination{crashed, 5}},
		"a majority starts":            {voters: three, states: states{1: with(starts), 2: with(starts)}},
		"a starter makes the majority": {voters: three, states: states{1: with(), 2: with(starts)}},
		"a starter beside a majority":  {voters: five, states: states{1: with(longer), 2: with(), 3: with(), 4: with(starts)}, want: nomination{1, 5}},

		"the longest log":                    {voters: three, states: states{1: with(longer), 2: with(preferred)}, want: nomination{1, 5}},
		"the newest log":                     {voters: three, states: states{1: with(), 2: with(older)}, want: nomination{1, 5}},
		"the highest term":                   {voters: three, states: states{1: with(voted), 2: with()}, want: nomination{1, 6}},
		"the highest priority":               {voters: three, states: states{1: with(preferred), 2: with()}, want: nomination{1, 5}},
		"not one that keeps failing":         {voters: three, states: states{1: with(), 2: with(preferred)}, failing: 2, want: nomination{1, 5}},
		"not one that leaves":                {voters: three, states: states{1: with(), 2: with(preferred, leaves)}, want: nomination{1, 5}},
		"not for the log of one that leaves": {voters: five, states: states{1: with(), 2: with(), 3: with(), 4: with(longer, leaves)}, want: nomination{3, 5}},
		"unless nobody else can win":         {voters: three, states: states{1: with(), 2: with(longer, leaves)}, want: nomination{2, 5}},
		"not one that applies":               {voters: three, states: states{1: with(), 2: with(applies)}, want: nomination{1, 5}},
		"nobody before the longest log":      {voters: three, states: states{1: with(starts), 2: with(starts), crashed: with(starts, longer, applies)}},

		"the same nominee in one term":   {voters: three, states: states{1: with(longer), 2: with()}, latest: nomination{2, 5}, want: nomination{2, 5}},
		"no repeat that raft ignores":    {voters: three, states: states{1: with(), 2: with(applies)}, latest: nomination{2, 5}},
		"the nominee is winning":         {voters: three, states: states{1: with(voted), 2: with(voted)}, latest: nomination{1, 5}},
		"its request is ahead":           {voters: three, states: states{1: with(), 2: with(voted)}, latest: nomination{1, 5}},
		"the nominee has lost":           {voters: three, states: states{1: with(voted, longer), 2: with(voted)}, latest: nomination{2, 5}, want: nomination{1, 6}},
		"the nominee has crashed":        {voters: five, states: states{1: with(), 2: with(), 3: with()}, latest: nomination{4, 5}, want: nomination{3, 5}},
		"the candidate has crashed":      {voters: five, states: states{1: with(voted), 2: with(voted), 3: with()}, latest: nomination{4, 5}, want: nomination{2, 6}},
		"the nomination is of past time": {voters: three, states: states{1: with(ledSince), 2: with(ledSince)}, latest: nomination{1, 5}, want: nomination{2, 6}},
	} {
		responses := map[uint64]VoterStates{}
		for id, state := range tt.states {
			responses[id] = VoterStates{0: state}
		}
		rankOf := func(id uint64) leadrank.Rank { return leadrank.Rank{Failing: id == tt.failing} }
		got := nominate(coordinator, map[uint64][]uint64{0: tt.voters}, responses, map[uint64]nomination{0: tt.latest}, rankOf)
		if got[0] != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, got[0], tt.want)
		}
	}
}

func TestNomineeKeepsTheGroupsTogether(t *testing.T) {
	voters := []uint64{1, 2, crashed}
	leads := func(s *VoterState) { s.Leader, s.LeaderGone = 1, false }
	for name, tt := range map[string]struct {
		responses map[uint64]VoterStates
		want      map[uint64]nomination
	}{
		"it alone can win another group": {
			map[uint64]VoterStates{1: {0: with(longer), 1: with()}, 2: {0: with(), 1: with()}},
			map[uint64]nomination{0: {1, 5}, 1: {1, 5}},
		},
		"it leads another group": {
			map[uint64]VoterStates{1: {0: with(leads), 1: with()}, 2: {0: with(leads), 1: with()}},
			map[uint64]nomination{1: {1, 5}},
		},
	} {
		got := nominate(coordinator, map[uint64][]uint64{0: voters, 1: voters}, tt.responses, nil, func(uint64) leadrank.Rank { return leadrank.Rank{} })
		if !maps.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
