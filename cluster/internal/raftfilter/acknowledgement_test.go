package raftfilter

import (
	"testing"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestRepeatedAcknowledgementIsDropped(t *testing.T) {
	f := New(Config{Replicas: &replica{}})
	const ms = time.Millisecond
	for _, step := range []struct {
		name                   string
		at                     time.Duration
		shard, term, index     uint64
		rejects, broken, drops bool
	}{
		{name: "the first", at: 0, term: 4, index: 20},
		{name: "the response to the commit", at: 2 * ms, term: 4, index: 20, drops: true},
		{name: "another group", at: 2 * ms, shard: 1, term: 4, index: 20},
		{name: "a dropped repeat does not extend the pause", at: repeatPause - ms, term: 4, index: 20, drops: true},
		{name: "the leader still asks", at: repeatPause, term: 4, index: 20},
		{name: "the next entry", at: 51 * ms, term: 4, index: 21},
		{name: "the connection has broken", at: 52 * ms, term: 4, index: 21, broken: true},
		{name: "a new term", at: 53 * ms, term: 5, index: 21},
		{name: "a rejection", at: 54 * ms, term: 5, index: 21, rejects: true},
		{name: "another rejection", at: 55 * ms, term: 5, index: 21, rejects: true},
		{name: "the leader has gone back", at: 56 * ms, term: 5, index: 21},
	} {
		response := pb.Message{Type: pb.ReplicateResp, To: 1, ShardID: step.shard, Term: step.term, LogIndex: step.index, Reject: step.rejects}
		beside := pb.Message{Type: pb.HeartbeatResp, To: 1, ShardID: step.shard, Term: step.term}
		sent := f.Send([]pb.Message{response, beside}, !step.broken, step.at)
		if dropped := sent[0].Type != pb.ReplicateResp; dropped != step.drops || sent[len(sent)-1].Type != pb.HeartbeatResp {
			t.Errorf("%s: the network gets %+v", step.name, sent)
		}
	}
}
