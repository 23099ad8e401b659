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
