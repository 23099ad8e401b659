package raftfilter

import (
	"reflect"
	"testing"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestRemovedReplicaTellsItsCommit(t *testing.T) {
	commit := []pb.Message{{Type: pb.Replicate, From: 1, To: 2, Term: 4, LogIndex: 6, LogTerm: 2, Commit: 6}}
	for name, c := range map[string]struct {
		removed     bool
		index, term uint64 // of the candidate's last entry
		want        []pb.Message
	}{
		"the same log":     {true, 6, 2, commit},
		"a longer log":     {true, 9, 4, commit},
		"a shorter log":    {true, 5, 2, nil},
		"an older log":     {true, 9, 1, nil},
		"the replica runs": {false, 6, 2, nil},
	} {
		var got []pb.Message
		f := New(Config{
			Replicas: &member{written: [shards]Position{{Term: 2, Commit: 6, Last: 7}}},
			Removed:  func(uint64) (uint64, uint64, bool) { return 6, 2, c.removed },
			Reply:    func(m pb.Message) { got = append(got, m) },
		})
		f.Receive([]pb.Message{{Type: pb.RequestPreVote, From: 2, To: 1, Term: 5, LogIndex: c.index, LogTerm: c.term}}, anyProposal, 0)
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: it responds with %+v", name, got)
		}
	}
}
