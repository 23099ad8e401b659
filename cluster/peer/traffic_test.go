package peer

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestRoundTripsAreTimedUnseenByRaft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var trips []time.Duration
		tr := New(Config{Origin: Origin{Boots: 2}, RoundTrip: func(_ uint64, took time.Duration) { trips = append(trips, took) }})
		c := &messageConn{ctx: t.Context(), t: tr}
		heartbeats := []pb.Message{{Type: pb.Heartbeat, Hint: 7, HintHigh: 30}, {Type: pb.Heartbeat}, {Type: pb.Heartbeat}} // the first confirms a read
		time.Sleep(time.Hour)
		c.stamp(heartbeats, time.Now())
		time.Sleep(400 * time.Millisecond)
		c.stamp(heartbeats, time.Now()) // too early for another

		responses := append(heartbeats, pb.Message{Hint: 1, HintHigh: stampBit | 1}) // to an earlier process
		for i := range responses {
			responses[i].Type = pb.HeartbeatResp
		}
		tr.takeStamps(1, responses)
		if !slices.Equal(trips, []time.Duration{400 * time.Millisecond}) {
			t.Errorf("round trips: %v", trips)
		}
		if responses[0].Hint != 7 || responses[0].HintHigh != 30 || slices.ContainsFunc(responses[1:], func(m pb.Message) bool { return m.Hint|m.HintHigh != 0 }) {
			t.Errorf("raft gets %+v", responses)
		}
	})
}
