package raftfilter

import (
	"testing"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestMessagesOfAWriteNeedNoAllocation(t *testing.T) {
	index := uint64(20)
	f := New(Config{
		Replicas: &replica{}, RoundTrip: func(_, _ uint64, _, _ time.Duration) {},
		Applied: func(uint64) (uint64, bool) { return index, true }, MaxUnapplied: 1 << 20,
	})
	messages, entries := make([]pb.Message, 3), make([]pb.Entry, 1)
	entries[0] = entry(0, 4)
	allocs := testing.AllocsPerRun(100, func() {
		index++
		entries[0].Index = index + 1
		messages[0] = pb.Message{Type: pb.Replicate, ShardID: 1, Term: 4, LogIndex: index, LogTerm: 4, Entries: entries}
		messages[1] = pb.Message{Type: pb.ReplicateResp, ShardID: 1, Term: 4, LogIndex: index}
		messages[2] = pb.Message{Type: pb.Heartbeat, ShardID: 1, Term: 4}
		f.Send(messages, true, 0)
		if kept, _ := f.Receive(messages, anyProposal, 0); len(kept) != 3 || len(kept[0].Entries) != 1 {
			t.Fatalf("raft gets %+v", kept)
		}
	})
	if allocs != 0 {
		t.Errorf("%v allocations", allocs)
	}
}
