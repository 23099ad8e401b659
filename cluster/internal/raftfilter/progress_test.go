package raftfilter

import (
	"testing"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestOnlyUsefulEntriesAreSent(t *testing.T) {
	f, term := New(Config{Replicas: &member{written: [shards]Position{{Term: 9, Last: 1000}}}}), uint64(5)
	// send offers ten entries that follow an index.
	send := func(what string, after, wantAfter uint64, wantEntries int) {
		t.Helper()
		messages := []pb.Message{{Type: pb.Replicate, To: 2, Term: term, LogIndex: after, LogTerm: after, Commit: 1000}}
		for i := after + 1; i <= after+10; i++ {
			messages[0].Entries = append(messages[0].Entries, pb.Entry{Index: i, Term: i})
		}
		f.Send(messages, true, 0)
		if m := messages[0]; m.LogIndex != wantAfter || m.LogTerm != wantAfter || len(m.Entries) != wantEntries {
			t.Errorf("%s: %d entries after index %d of term %d", what, len(m.Entries), m.LogIndex, m.LogTerm)
		}
	}
	respond := func(m pb.Message, wantPrompts int) {
		t.Helper()
		m.Type, m.From, m.Term = pb.ReplicateResp, 2, term
		if prompts := f.promptAppend(&m, nil); len(prompts) != wantPrompts {
			t.Errorf("%d prompts after index %d", len(prompts), m.LogIndex)
		}
	}

	send("the first", 10, 10, 10)
	send("the next", 20, 20, 10)
	send("behind a gap", 40, 40, 0)
	send("a repeat", 10, 20, 0)
	respond(pb.Message{LogIndex: 20}, 0)
	respond(pb.Message{LogIndex: 30}, 1)
	respond(pb.Message{LogIndex: 40, Reject: true, Hint: 30}, 0)
	send("into the gap", 30, 30, 10)

	send("a repeat of a lost append", 30, 40, 0)
	respond(pb.Message{LogIndex: 40, Reject: true, Hint: 30}, 0)
	send("once the loss is known", 30, 30, 10)

	respond(pb.Message{LogIndex: 30, Reject: true, Hint: 99}, 0)
	send("to a log with other entries", 29, 29, 10)

	respond(pb.Message{LogIndex: 500}, 1)
	send("after a snapshot", 500, 500, 10)
	term++
	send("in a new term", 100, 100, 10)
}
