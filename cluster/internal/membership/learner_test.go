package membership

import (
	"bytes"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/formats"
)

func addLearner(id uint64, most *int) command {
	cmd := add(id, true)
	cmd.Op, cmd.MaxLearners = opAddLearner, most
	return cmd
}

func start(id, boots uint64, offersV3 bool) command {
	return command{Op: opPublish, ID: id, Name: "m", Instance: id, Boots: boots, Nonce: boots, OffersV3: offersV3}
}

func promote(id uint64) command { return command{Op: opPromote, ID: id, Strict: true} }

// throughSnapshot returns a state that was restored from a snapshot of s.
func throughSnapshot(t *testing.T, s *State) *State {
	t.Helper()
	var saved bytes.Buffer
	restored := NewState(&datadir.Identity{})
	if err := s.SaveSnapshot(&saved, nil, nil); err != nil {
		t.Fatal(err)
	}
	if err := restored.RecoverFromSnapshot(&saved, nil, nil); err != nil {
		t.Fatal(err)
	}
	return restored
}

func TestLearnersInTheTable(t *testing.T) {
	s := founded(t, 1, 1)
	if res := do(t, s, addLearner(2, nil)); res.status != learnersUnsupported {
		t.Fatalf("a learner at version 1: %v", res.err())
	}
	s.table.Version = formats.ClusterGroups
	for i, step := range []struct {
		cmd  command
		want status
	}{
		{addLearner(2, new(0)), tooManyLearners},
		{addLearner(2, new(1)), done},
		{addLearner(2, new(1)), done}, // sent twice
		{addLearner(3, new(1)), tooManyLearners},
		{addLearner(3, nil), done},
		{addLearner(4, nil), done}, // learners that have not started cost no quorum
		{promote(1), notLearner},
		{promote(2), learnerNotReady},
		{promote(9), noMember},
		{start(2, 1, true), done},
		{start(3, 1, true), done},
		{remove(1, false), unsafeChange}, // the last voter
		{add(5, true), done},             // one voter may add a second
		{add(6, true), unsafeChange},     // started learners make no quorum
		{add(6, false), done},
		{promote(2), unsafeChange}, // two of four voters would have started
		{remove(4, true), done},
		{remove(6, false), done},
		{promote(2), done},
		{promote(2), notLearner},
		{command{Op: opAddGroup, Kind: "k"}, done},
	} {
		if res := do(t, s, step.cmd); res.status != step.want {
			t.Fatalf("step %d, %s of %d: status %d (%v), want %d", i, step.cmd.Op, step.cmd.ID, res.status, res.err(), step.want)
		}
		settle(t, s)
		s = throughSnapshot(t, s)
	}
	if p := s.table.plan(groupid.Key(0)); !p.ready[2] || p.ready[3] {
		t.Errorf("may vote: %v; want the promoted member 2, and not the learner 3", p.ready)
	}
	if g := s.table.Added[0]; len(g.Founders) != 2 || len(g.Replicas) != 4 {
		t.Errorf("an added group has the founders %v and the replicas %v", g.Founders, g.Replicas)
	}
}

func TestClaimOfV3(t *testing.T) {
	raise := command{Op: opRaise, Version: formats.ClusterGroups, Promises: map[uint64]uint64{1: 1}}
	for name, tc := range map[string]struct {
		id   datadir.Identity
		log  []command
		want bool
	}{
		"new":                       {log: []command{start(1, 1, true)}, want: true},
		"founded earlier":           {log: []command{start(1, 1, false), start(1, 2, true)}},
		"an earlier release starts": {log: []command{start(1, 1, true), start(1, 2, false), start(1, 3, true)}},
		"held after the rise":       {log: []command{start(1, 1, true), raise, start(1, 2, false)}, want: true},
		"data of a new cluster":     {id: datadir.Identity{Lineage: "x", ClaimsV3: true}, log: []command{start(1, 1, true)}, want: true},
		"data of an earlier one":    {id: datadir.Identity{Lineage: "x"}, log: []command{start(1, 1, true), raise}},
	} {
		tc.id.Members = []datadir.Member{{ID: 1}}
		s := NewState(&tc.id)
		for _, cmd := range tc.log {
			if err := do(t, s, cmd).err(); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		if got, restored := s.ClaimsV3(), throughSnapshot(t, s).ClaimsV3(); got != tc.want || restored != tc.want {
			t.Errorf("%s: claims v3: %t, and %t after a snapshot", name, got, restored)
		}
	}
}
