package membership

import (
	"context"
	"testing"

	"github.com/lni/dragonboat/v4"
)

// A leader that is deposed in the middle of a step can still have its proposal forwarded and committed.
func TestMemberAddedBetweenReadsIsNotRemoved(t *testing.T) {
	const self, joiner = 1, 2
	want := plan{replicas: []uint64{self}}
	group := dragonboat.Membership{ConfigChangeID: 1, Nodes: map[uint64]string{self: ""}}
	addJoiner := func() {
		want.replicas = []uint64{self, joiner}
		group.NonVotings = map[uint64]string{joiner: ""}
		group.ConfigChangeID = 2
	}
	readGroup := func(context.Context) (*dragonboat.Membership, error) {
		defer addJoiner()
		return new(group), nil
	}
	readPlan := func(context.Context) (*plan, error) {
		defer addJoiner()
		return new(want), nil
	}

	have, p, err := observe(t.Context(), readGroup, readPlan)
	if err != nil {
		t.Fatal(err)
	}
	if s := p.next(have, self); s.kind != stepNone && have.ConfigChangeID == group.ConfigChangeID {
		t.Errorf("raft would accept the step %q for member %d", s.kind, s.member)
	}
}
