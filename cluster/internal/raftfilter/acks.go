package raftfilter

import (
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// repeatWindow is how long an acknowledgement is not repeated. If the acknowledgement was lost, the
// leader asks again with each heartbeat, and gets a response once this time is over.
const repeatWindow = 20 * time.Millisecond

// sentAck is the latest acknowledgement that was sent to a leader.
type sentAck struct {
	term, index uint64
	at          time.Duration
}

// isRepeated reports whether m repeats the latest acknowledgement. Otherwise m becomes the latest.
func (a *sentAck) isRepeated(m *pb.Message, now time.Duration) bool {
	if m.Reject {
		return false
	}
	if m.Term == a.term && m.LogIndex == a.index && now-a.at < repeatWindow {
		return true
	}
	*a = sentAck{m.Term, m.LogIndex, now}
	return false
}
