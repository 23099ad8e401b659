package peer

import (
	"slices"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// repeatWindow is how long after an acknowledgement an equal one is not sent. If the first was
// lost, the leader asks again with each heartbeat, and gets a response once this time is over.
const repeatWindow = 20 * time.Millisecond

// ackFilter drops repeated acknowledgements of appends to one member.
//
// A leader announces each new commit index with an empty append. The follower acknowledges that
// too, with the index that it has just acknowledged. Such a message tells the leader nothing, but
// costs both sides a system call and a wake-up.
type ackFilter struct {
	last map[uint64]sentAck // by shard
}

// sentAck is an acknowledgement of the log up to index, for the leader of term.
type sentAck struct {
	term, index uint64
	at          time.Time
}

// filter removes the repeated acknowledgements from messages, in place, and records the others.
func (f *ackFilter) filter(messages []pb.Message, now time.Time) []pb.Message {
	return slices.DeleteFunc(messages, func(m pb.Message) bool {
		if m.Type != pb.ReplicateResp || m.Reject {
			return false
		}
		last := f.last[m.ShardID]
		if m.Term == last.term && m.LogIndex == last.index && now.Sub(last.at) < repeatWindow {
			return true
		}
		if f.last == nil {
			f.last = map[uint64]sentAck{}
		}
		f.last[m.ShardID] = sentAck{m.Term, m.LogIndex, now}
		return false
	})
}
