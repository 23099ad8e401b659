package peer

import (
	"testing"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// An acknowledgement can arrive before the sender's write has returned.
func TestAppendsAreMeasured(t *testing.T) {
	var a appends
	batch := batchFrom(alice, bob, 3) // entry 7
	acknowledged := pb.MessageBatch{Requests: []pb.Message{{Type: pb.ReplicateResp, From: bob, To: alice, ShardID: 1, LogIndex: 7}}}
	a.sending(bob, &batch)
	a.arrived(bob, &acknowledged)
	a.sent(bob, &batch, true)
	if f := a.to[bob]; f.Sent != 1 || f.samples != 1 || f.Latency.Maximum <= 0 {
		t.Errorf("%+v", f)
	}
	// An append that could not be sent is not timed.
	a.sending(bob, &batch)
	a.sent(bob, &batch, false)
	a.arrived(bob, &acknowledged)
	if f := a.to[bob]; f.Failed != 1 || f.samples != 1 {
		t.Errorf("after a failure: %+v", f)
	}
}
