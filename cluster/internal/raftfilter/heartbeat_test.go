package raftfilter

import (
	"slices"
	"testing"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestRoundTripsAreTimedUnseenByRaft(t *testing.T) {
	var trips []time.Duration
	f := New(Config{Boots: 2, RoundTrip: func(_, _ uint64, sent, answered time.Duration) { trips = append(trips, answered-sent) }})
	heartbeats := []pb.Message{{Type: pb.Heartbeat, Hint: 7, HintHigh: 30}, {Type: pb.Heartbeat}, {Type: pb.Heartbeat}} // the first confirms a read
	f.Send(heartbeats, true, time.Hour)
	now := time.Hour + 400*time.Millisecond
	f.Send(heartbeats, true, now) // too early for another

	responses := append(heartbeats, pb.Message{Hint: 1, HintHigh: stampBit | 1}) // to an earlier process
	for i := range responses {
		f.takeStamp(&responses[i], now)
	}
	if !slices.Equal(trips, []time.Duration{400 * time.Millisecond}) {
		t.Errorf("round trips: %v", trips)
	}
	if responses[0].Hint != 7 || responses[0].HintHigh != 30 || slices.ContainsFunc(responses[1:], func(m pb.Message) bool { return m.Hint|m.HintHigh != 0 }) {
		t.Errorf("raft gets %+v", responses)
	}
}

func TestBurstOfHeartbeatResponses(t *testing.T) {
	plain := pb.Message{Type: pb.HeartbeatResp, ShardID: 1, Term: 4}
	read := func(id uint64) pb.Message {
		m := plain
		m.Hint, m.HintHigh = id, 30
		return m
	}
	stamped, otherShard, laterTerm := plain, read(2), read(2)
	stamped.Hint, stamped.HintHigh = 1, stampBit
	otherShard.ShardID++
	laterTerm.Term++
	for name, tt := range map[string]struct{ arrive, want []pb.Message }{
		"reads":                   {[]pb.Message{read(1), plain, read(2), read(3)}, []pb.Message{read(3)}},
		"no read":                 {[]pb.Message{plain, stamped, plain}, []pb.Message{plain}},
		"the last read is kept":   {[]pb.Message{read(1), read(2), plain, stamped}, []pb.Message{read(2), plain}},
		"another group is no use": {[]pb.Message{read(1), otherShard}, []pb.Message{read(1)}}, // that group does not run here
		"nor is another term":     {[]pb.Message{read(1), laterTerm}, []pb.Message{read(1), laterTerm}},
	} {
		kept, _ := New(Config{Replicas: &replica{}}).Receive(tt.arrive, anyProposal, time.Second)
		if !slices.EqualFunc(kept, tt.want, func(a, b pb.Message) bool { return gistOf(a) == gistOf(b) }) {
			t.Errorf("%s: raft gets %+v", name, kept)
		}
	}
}
