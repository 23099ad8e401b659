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
		kept, _ := afterResponses(rejection).Receive(tt.arrive, anyProposal, time.Second)
		if !slices.EqualFunc(kept, tt.want, func(a, b pb.Message) bool { return gistOf(a) == gistOf(b) }) {
			t.Errorf("%s: raft gets %+v", name, kept)
		}
	}
	for name, tt := range map[string]struct {
		before []pb.Message
		want   int
	}{
		"a follower in step":     {[]pb.Message{acknowledging(20)}, 2},
		"it has caught up":       {[]pb.Message{rejection, acknowledging(21)}, 2},
		"a late rejection":       {[]pb.Message{acknowledging(21), rejection}, 2},
		"an old acknowledgement": {[]pb.Message{acknowledging(10), rejection, acknowledging(10)}, 1},
	} {
		if kept, _ := afterResponses(tt.before...).Receive([]pb.Message{read(1), read(2)}, anyProposal, time.Second); len(kept) != tt.want {
			t.Errorf("%s: raft gets %d responses, want %d", name, len(kept), tt.want)
		}
	}
}

var rejection = pb.Message{Type: pb.ReplicateResp, ShardID: 1, Term: 4, LogIndex: 20, Reject: true, Hint: 10}

func acknowledging(index uint64) pb.Message {
	return pb.Message{Type: pb.ReplicateResp, ShardID: 1, Term: 4, LogIndex: index}
}

// afterResponses returns the filter of a leader that has sent entry 21, and has got the given responses.
func afterResponses(responses ...pb.Message) *Filter {
	f := New(Config{Replicas: &replica{}})
	f.Send([]pb.Message{{Type: pb.Replicate, ShardID: 1, Term: 4, LogIndex: 20, LogTerm: 4, Entries: []pb.Entry{entry(21, 4)}}}, true, 0)
	f.Receive(responses, anyProposal, 0)
	return f
}
