package membership

import (
	"errors"
	"testing"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/formats"
)

func TestFreshCluster(t *testing.T) {
	for _, tt := range []struct {
		name, lineage string
		offers        []int // of each start; earlier releases name none
		want          bool
	}{
		{"new", "", []int{3}, true},
		{"restarted before the rise", "", []int{3, 3}, true},
		{"founded by an earlier release", "", []int{0, 3}, false},
		{"an earlier release has run", "", []int{3, 0, 3}, false},
		{"held", "", []int{2, 3}, false},
		{"restored", "backup", []int{3}, false},
	} {
		s := NewState(&datadir.Identity{Lineage: tt.lineage, Members: []datadir.Member{{ID: 1}}})
		for i, version := range tt.offers {
			cmd := start(1, uint64(i+1), true)
			cmd.Version = version
			entry, _ := cmd.encode()
			if _, err := s.Update(sm.Entry{Cmd: entry}); err != nil {
				t.Fatal(err)
			}
		}
		if s.isFresh() != tt.want || throughSnapshot(t, s).isFresh() {
			t.Errorf("%s: fresh is %t, and after a snapshot %t", tt.name, s.isFresh(), throughSnapshot(t, s).isFresh())
		}
		if err := (&Manager{State: s}).ChangeV3Auth(t.Context(), 0, &v3auth.Command{Op: v3auth.OpUnify}); !errors.Is(err, v3auth.ErrCannotUnify) {
			t.Errorf("%s: unifying before the rise: %v", tt.name, err)
		}
		do(t, s, command{Op: opRaise, Version: 3, Promises: map[uint64]uint64{1: uint64(len(tt.offers))}, Unified: s.isFresh()})
		if got := throughSnapshot(t, s).Auth().V3.Unified; got != tt.want || got != (s.table.metaFormat() == formats.MetaRenumbered) {
			t.Errorf("%s: unified is %t, in format %d", tt.name, got, s.table.metaFormat())
		}
	}
}
