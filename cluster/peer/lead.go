package peer

import (
	"encoding/binary"
	"errors"
)

// AnnounceLead tells Config.Leads of another member that this one leads a shard in a term. It travels like
// a post, so it does not wait behind entries as a heartbeat does.
func (t *Transport) AnnounceLead(member, shard, term uint64) {
	frame := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, frameHeader), shard), term)
	putFrameHeader(frame, frameLead)
	t.enqueue(route{member: member}, frame)
}

// receiveLead passes an announcement on, if a heartbeat with its term would be valid.
func (t *Transport) receiveLead(in *inbound, payload []byte) error {
	if len(payload) != 2*8 {
		return errors.New("peer: a malformed announcement of a leader")
	}
	shard, term := binary.BigEndian.Uint64(payload), binary.BigEndian.Uint64(payload[8:])
	if p, here := t.cfg.Replicas.Position(shard); here && term != 0 && term <= p.Term+maxTermLead && t.cfg.Leads != nil {
		t.cfg.Leads(shard, in.from, term)
	}
	return nil
}

// RaftBatches counts the batches of messages that raft has tried to send. It stops while raft stands still.
func (t *Transport) RaftBatches() uint64 { return t.batches.Load() }
