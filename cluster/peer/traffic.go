package peer

import "sync"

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

// received counts a frame. Neither side counts pings and polls.
func (t *traffic) received(member uint64, kind byte, payload []byte) {
	if kind != framePing && kind != framePoll && kind != frameAnswer {
		t.add(member, Traffic{ReceivedBytes: uint64(frameHeader + len(payload))})
	}
}

// TrafficWith returns the traffic with a member since the start.
func (t *Transport) TrafficWith(member uint64) Traffic {
	t.traffic.mu.Lock()
	defer t.traffic.mu.Unlock()
	return t.traffic.with[member]
}
