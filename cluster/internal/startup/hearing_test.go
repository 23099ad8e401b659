package startup

import (
	"context"
	"fmt"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

func TestHearing(t *testing.T) {
	t.Parallel()
	old := fmt.Errorf("%w: %w", peer.ErrForeignData, membership.ErrRolledBack)
	var (
		silent, behind    = word{err: context.DeadlineExceeded}, word{}
		serves, setBack   = word{inSync: true}, word{disputed: true}
		callsOld, expels  = word{err: peer.ErrForeignData}, word{err: peer.ErrExpelled}
		isOld, oldServes  = word{err: old}, word{err: old, inSync: true}
		expelsUnderLeader = word{err: peer.ErrExpelled, inSync: true}
	)
	for i, tc := range []struct {
		voters int // with this member; further words are those of learners
		words  []word
		want   string
	}{
		{3, []word{callsOld, silent}, "waits"},
		{3, []word{callsOld, behind}, "waits"},
		{3, []word{callsOld, silent, callsOld, serves}, "waits"},
		{3, []word{callsOld, callsOld}, "unfit"},
		{3, []word{callsOld, setBack}, "goes on"},
		{3, []word{callsOld, serves}, "goes on"},
		{2, []word{callsOld}, "waits"},
		{1, []word{callsOld, expelsUnderLeader}, "goes on"},
		{5, []word{callsOld, callsOld, setBack, behind}, "waits"},
		{5, []word{callsOld, callsOld, setBack, setBack}, "goes on"},
		{3, []word{isOld, isOld}, "waits"},
		{3, []word{oldServes, oldServes}, "unfit"},
		{3, []word{expels, silent}, "waits"},
		{3, []word{expels, expels}, "removed"},
		{3, []word{expelsUnderLeader, silent}, "removed"},
		{3, []word{expelsUnderLeader, serves}, "goes on"},
		{2, []word{expels}, "removed"},
	} {
		h := hearing{self: 1, voters: []uint64{1, 2, 3, 4, 5}[:tc.voters], words: tc.words}
		for j := range h.words {
			h.words[j].member = uint64(j + 2)
		}
		got := "waits"
		switch {
		case h.unfit() != nil:
			got = "unfit"
		case h.removal() != nil:
			got = "removed"
		case h.vouched():
			got = "goes on"
		}
		if got != tc.want {
			t.Errorf("case %d: %s, want %s", i, got, tc.want)
		}
	}
}
