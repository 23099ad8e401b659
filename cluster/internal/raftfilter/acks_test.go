package raftfilter

import (
	"testing"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestOnlyRepeatedAcknowledgementsAreDropped(t *testing.T) {
	ack := pb.Message{Type: pb.ReplicateResp, ShardID: 2, Term: 3, LogIndex: 7}
	for _, c := range []struct {
		name   string
		change func(*pb.Message)
		after  time.Duration
		sent   int
	}{
		{"the same", func(*pb.Message) {}, 0, 0},
		{"the same, later", func(*pb.Message) {}, repeatWindow, 1},
		{"another index", func(m *pb.Message) { m.LogIndex++ }, 0, 1},
		{"another term", func(m *pb.Message) { m.Term++ }, 0, 1},
		{"another group", func(m *pb.Message) { m.ShardID++ }, 0, 1},
		{"a rejection", func(m *pb.Message) { m.Reject = true }, 0, 1},
		{"another type", func(m *pb.Message) { m.Type = pb.HeartbeatResp }, 0, 1},
	} {
		f := New(Config{})
		now := time.Hour
		if len(f.Send([]pb.Message{ack}, true, now)) != 1 {
			t.Fatal("the first acknowledgement is dropped")
		}
		second := ack
		c.change(&second)
		if got := len(f.Send([]pb.Message{second}, true, now+c.after)); got != c.sent {
			t.Errorf("%s: %d messages are sent, want %d", c.name, got, c.sent)
		}
	}
}

// Otherwise a leader that has lost an acknowledgement, and asks often, would never get it.
func TestDroppedAcknowledgementDoesNotExtendTheWindow(t *testing.T) {
	f := New(Config{})
	ack := pb.Message{Type: pb.ReplicateResp, ShardID: 2, Term: 3, LogIndex: 7}
	now := time.Hour
	f.Send([]pb.Message{ack}, true, now)
	f.Send([]pb.Message{ack}, true, now+repeatWindow-1)
	if len(f.Send([]pb.Message{ack}, true, now+repeatWindow)) != 1 {
		t.Error("the acknowledgement is not sent again")
	}
}
