package peer

import (
	"testing"

	"github.com/lni/dragonboat/v4/config"
	pb "github.com/lni/dragonboat/v4/raftpb"
)

// TimeoutNow is repeated, because a replica may ignore the first one.
func TestTimeoutNowIsRepeated(t *testing.T) {
	a, b := pair(t)
	batch := batchFrom(alice, bob, 7)
	batch.Requests = append(batch.Requests, pb.Message{Type: pb.TimeoutNow, From: alice, To: bob, ShardID: 3, Term: 7})
	conn, err := a.GetConnection(t.Context(), Target(bob))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SendMessageBatch(batch); err != nil {
		t.Fatal(err)
	}
	if got := receive(t, b.messages); len(got.Requests) != 2 {
		t.Fatalf("%d messages came of 2", len(got.Requests))
	}
	for range 3 {
		if got := receive(t, b.messages); len(got.Requests) != 1 || got.Requests[0].Type != pb.TimeoutNow {
			t.Fatalf("came again: %v", got.Requests)
		}
	}
}

// Dragonboat's handlers are not safe to call between Create and Start.
func TestNoMessagesBeforeStart(t *testing.T) {
	transport := New(Config{Cluster: testCluster, Self: alice})
	delivered := 0
	transport.Create(config.NodeHostConfig{}, func(pb.MessageBatch) { delivered++ }, nil)
	if transport.track(&inbound{}) {
		t.Fatal("a connection is accepted before Start")
	}
	defer transport.Close()
	transport.Campaign(1)
	_ = transport.Start()
	transport.Campaign(1)
	if delivered != 1 {
		t.Errorf("%d campaigns, want only the one after Start", delivered)
	}
}
