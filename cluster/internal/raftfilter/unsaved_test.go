package raftfilter

import (
	"testing"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestUnsavedIsWithheld(t *testing.T) {
	for name, c := range map[string]struct {
		saved   Position
		commit  uint64
		entries int
		first   pb.MessageType // that raft gets for the response
	}{
		"all is saved":           {Position{Term: 2, Last: 6}, 6, 1, pb.ReplicateResp},
		"the entry is not saved": {Position{Term: 2, Last: 5}, 5, 1, pb.HeartbeatResp},
		"nor is the term":        {Position{Term: 1, Last: 5}, 5, 0, pb.HeartbeatResp},
	} {
		f := New(Config{Replicas: &member{written: [shards]Position{c.saved}}})
		sent := []pb.Message{{Type: pb.Replicate, From: 1, To: 2, Term: 2, LogIndex: 5, LogTerm: 1, Commit: 6, Entries: []pb.Entry{entry(6, 2)}}}
		if f.Send(sent, true, 0); sent[0].Commit != c.commit || len(sent[0].Entries) != c.entries {
			t.Errorf("%s: sent %+v", name, gistOf(sent[0]))
		}
		got, _ := f.Receive([]pb.Message{{Type: pb.ReplicateResp, From: 2, To: 1, Term: 2, LogIndex: 5 + uint64(c.entries)}}, anyProposal, 0)
		if got[0].Type != c.first || got[len(got)-1].Type != pb.ReplicateResp {
			t.Errorf("%s: raft gets %v", name, got)
		}
	}
}
