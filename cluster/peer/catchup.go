package peer

import (
	"sync"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// catchUp keeps entries flowing to the followers that lag.
//
// An append has at most 512 KiB, and raft sends the next only with a new entry or after a heartbeat. A member of a
// quiet cluster would catch up at 5 MB/s. So the acknowledgement of the latest append also counts as the response to
// a heartbeat. That adds at most one append to those on their way, so it fills no slow link.
type catchUp struct {
	mu   sync.Mutex
	sent map[remoteReplica]uint64 // the last index of the latest append, if committed entries follow it
}

// sending must be called before messages are sent.
func (c *catchUp) sending(messages []pb.Message) {
	for i := range messages {
		m := &messages[i]
		if m.Type != pb.Replicate || len(m.Entries) == 0 {
			continue
		}
		to, last := remoteReplica{m.To, m.ShardID}, m.LogIndex+uint64(len(m.Entries))
		c.mu.Lock()
		if last < m.Commit {
			c.sent[to] = last
		} else {
			delete(c.sent, to)
		}
		c.mu.Unlock()
	}
}

// prompt appends a response to a heartbeat to more, if m acknowledges such an append. It confirms no read.
func (c *catchUp) prompt(m *pb.Message, more []pb.Message) []pb.Message {
	if m.Type != pb.ReplicateResp || m.Reject {
		return more
	}
	from := remoteReplica{m.From, m.ShardID}
	c.mu.Lock()
	defer c.mu.Unlock()
	if last, lags := c.sent[from]; !lags || m.LogIndex != last {
		return more
	}
	delete(c.sent, from)
	return append(more, pb.Message{Type: pb.HeartbeatResp, From: m.From, To: m.To, ShardID: m.ShardID, Term: m.Term})
}
