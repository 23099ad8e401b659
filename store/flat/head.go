package flat

import (
	"encoding/binary"
	"fmt"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/internal/replicated"
	"github.com/witan-kv/witan/store/internal/wire"
)

// head is the state beside the keys and the leases. It is published atomically with the versions of each
// revision.
//
// An index of mvcc is a revision. Start is the revision after the last compaction, or 0. The history
// also keeps the record of the compaction's own revision.
type head struct {
	replicated.Head

	clock   int64 // the group clock in nanoseconds
	overdue bool  // the last advance has left leases that are due
	leases  leaseSummary
	alarms  alarmSet

	keys, live int64  // the number and the bytes of the present keys
	retired    uint64 // bytes of all versions that were ever replaced or deleted, and of their history
	freed      uint64 // what retired was at the last compaction
	listPieces int    // pieces in which the present revision has its list of changes; see changeList

	// If the last compaction was a Trim, a watch may resume from resumable on, and deleted covers the
	// deletions from there to the compacted revision. Otherwise both are zero.
	resumable int64
	deleted   deletionCover
}

func (h *head) revision() int64 { return int64(h.Frontier) }

// compacted returns the revision of the last compaction, or -1.
func (h *head) compacted() int64 { return int64(h.Start) - 1 }

func (h *head) empty() bool { return h.keys == 0 && h.leases.count == 0 }

// created completes the head of a new store.
func (h *head) created() {
	if h.Frontier > 1 {
		h.startAt(h.Frontier)
	}
}

// startAt moves to a revision that counts as compacted, and has no events.
func (h *head) startAt(revision uint64) {
	h.Frontier, h.Start = revision, revision+1
	h.Oldest, h.Events, h.Truncated, h.freed = revision+1, 0, true, h.retired
	h.resumable, h.deleted = 0, ""
}

type checkpoint = replicated.Checkpoint[head]

func encodeCheckpoint(c *checkpoint) []byte {
	h := &c.Head
	b := append(make([]byte, 0, 192), formats.CheckpointV3, flags(h.Truncated, h.overdue))
	if h.resumable != 0 {
		b[0] = formats.CheckpointTrimmed
		b = wire.AppendText(binary.AppendVarint(b, h.resumable), string(h.deleted))
	}
	for _, n := range []uint64{
		c.Trimmed, h.RaftIndex, h.Frontier, h.Hash, h.Oldest, h.Newest, uint64(h.Events), h.Start,
		uint64(h.clock), uint64(h.leases.count), h.leases.sum,
		uint64(h.keys), uint64(h.live), h.retired, h.freed, uint64(h.listPieces),
	} {
		b = binary.AppendUvarint(b, n)
	}
	return c.Sessions.AppendTo(wire.AppendText(wire.AppendText(b, h.Lineage), string(h.alarms)))
}

func decodeCheckpoint(s string) (checkpoint, error) {
	in := wire.NewReader(s)
	format := in.Byte()
	if in.Err() == nil && format != formats.CheckpointV3 && format != formats.CheckpointTrimmed {
		return checkpoint{}, fmt.Errorf("checkpoint format %d is not one of the flat key space", format)
	}
	c := checkpoint{Groups: 1}
	h := &c.Head
	readFlags(&in, &h.Truncated, &h.overdue)
	if format == formats.CheckpointTrimmed {
		h.resumable, h.deleted = in.Varint(), readDeletions(&in)
	}
	c.Trimmed, h.RaftIndex, h.Frontier, h.Hash = in.Uvarint(), in.Uvarint(), in.Uvarint(), in.Uvarint()
	h.Oldest, h.Newest, h.Events, h.Start = in.Uvarint(), in.Uvarint(), int(in.Uvarint()), in.Uvarint()
	h.clock, h.leases.count, h.leases.sum = int64(in.Uvarint()), int64(in.Uvarint()), in.Uvarint()
	h.keys, h.live = int64(in.Uvarint()), int64(in.Uvarint())
	h.retired, h.freed, h.listPieces = in.Uvarint(), in.Uvarint(), int(in.Uvarint())
	h.Lineage, h.alarms = in.Text(), alarmSet(in.Text())
	c.Sessions = replicated.ReadSessions(&in)
	if len(h.alarms)%alarmBytes != 0 {
		in.Fail()
	}
	if err := in.End(); err != nil {
		return checkpoint{}, fmt.Errorf("checkpoint: %w", err)
	}
	return c, nil
}

// flags packs up to eight values into a byte, the first into its lowest bit.
func flags(values ...bool) (b byte) {
	for i, set := range values {
		if set {
			b |= 1 << i
		}
	}
	return b
}

// readFlags is the inverse of flags. Any further bit is malformed.
func readFlags(in *wire.Reader, values ...*bool) {
	b := in.Byte()
	for i, v := range values {
		*v = b&(1<<i) != 0
	}
	if b>>len(values) != 0 {
		in.Fail()
	}
}
