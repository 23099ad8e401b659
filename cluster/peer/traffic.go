package peer

import (
	"sync"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// Traffic counts the raft messages and snapshots that are exchanged with one member.
type Traffic struct {
	SentBytes, ReceivedBytes uint64
	Failed                   uint64 // messages that could not be sent
}

// traffic holds the Traffic of each member.
type traffic struct {
	mu   sync.Mutex
	with map[uint64]Traffic
}

func (t *traffic) add(member uint64, more Traffic) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.with == nil {
		t.with = map[uint64]Traffic{}
	}
	old := t.with[member]
	t.with[member] = Traffic{old.SentBytes + more.SentBytes, old.ReceivedBytes + more.ReceivedBytes, old.Failed + more.Failed}
}

// sent counts a frame with some messages. ok says whether it went out.
func (t *traffic) sent(member uint64, frame []byte, messages int, ok bool) {
	if ok {
		t.add(member, Traffic{SentBytes: uint64(len(frame))})
	} else {
		t.add(member, Traffic{Failed: uint64(messages)})
	}
}

// TrafficWith returns the traffic with a member since the start.
func (t *Transport) TrafficWith(member uint64) Traffic {
	t.traffic.mu.Lock()
	defer t.traffic.mu.Unlock()
	return t.traffic.with[member]
}

// Round trips are timed without messages of their own. A follower copies Hint and HintHigh of a heartbeat
// into its response, because raft confirms a read that way. So a heartbeat that confirms no read can carry
// the time of its sending. Dragonboat keeps a tick count in HintHigh, which never reaches stampBit.
const (
	stampBit      = 1 << 63
	stampInterval = time.Second // for each shard and member
)

// stampOwner is the HintHigh of this process's stamps.
func (t *Transport) stampOwner() uint64 { return stampBit | t.cfg.Origin.Boots }

// stamp puts the time into the heartbeats that are due for it.
func (c *messageConn) stamp(messages []pb.Message, now time.Time) {
	if c.t.cfg.RoundTrip == nil {
		return
	}
	for i := range messages {
		m := &messages[i]
		if m.Type != pb.Heartbeat || m.Hint != 0 || m.HintHigh != 0 || now.Sub(c.stamped[m.ShardID]) < stampInterval {
			continue
		}
		if c.stamped == nil {
			c.stamped = map[uint64]time.Time{}
		}
		m.Hint, m.HintHigh, c.stamped[m.ShardID] = uint64(now.Sub(c.t.epoch)), c.t.stampOwner(), now
	}
}

// takeStamps reports the round trips that end with these messages, and removes the stamps, so that raft
// sees the responses to the heartbeats that it has sent.
func (t *Transport) takeStamps(member uint64, messages []pb.Message) {
	for i := range messages {
		m := &messages[i]
		if m.Type != pb.HeartbeatResp || m.HintHigh&stampBit == 0 {
			continue
		}
		if uptime := time.Since(t.epoch); t.cfg.RoundTrip != nil && m.HintHigh == t.stampOwner() && m.Hint <= uint64(uptime) {
			t.backlogs.answer(remoteReplica{member, m.ShardID}, time.Duration(m.Hint))
			t.cfg.RoundTrip(member, uptime-time.Duration(m.Hint))
		}
		m.Hint, m.HintHigh = 0, 0
	}
}
