package raftfilter

import (
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// A leader announces each new commit index in an empty append, and the follower responds by acknowledging the same
// entries again. The leader learns nothing from that, but it is a quarter of the messages of a write.
//
// A repeat matters only if the first acknowledgement was lost. The leader then asks again after each heartbeat, so
// repeats are dropped only for a short time.

// repeatPause is how long an acknowledgement is not repeated. It covers the commit of a write on a local network.
const repeatPause = 50 * time.Millisecond

// acknowledgement is a response to an append that this member has sent.
type acknowledgement struct {
	term, index uint64
	sent        time.Duration
}

// dropRepeat reports whether the response m only repeats an acknowledgement that has just been sent. Otherwise
// it records m.
func (a *acknowledgement) dropRepeat(m *pb.Message, connected bool, now time.Duration) bool {
	if m.Reject { // the leader goes back, and pauses until the next acknowledgement
		*a = acknowledgement{}
		return false
	}
	repeats := m.Term == a.term && m.LogIndex == a.index
	if repeats && connected && now-a.sent < repeatPause {
		return true
	}
	*a = acknowledgement{term: m.Term, index: m.LogIndex, sent: now}
	return false
}
