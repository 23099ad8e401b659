package store

import (
	"encoding/binary"
	"fmt"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store/internal/replicated"
	"github.com/witan-kv/witan/store/internal/wire"
)

// head is the state of the tree beside its nodes. It is copied as a whole, and published atomically
// with the versions of each command.
type head struct {
	replicated.Head // log position, frontier, extent of the history, running hash, lineage

	clock      int64 // the group clock in nanoseconds
	wallOffset int64 // lead of the members' wall clocks over clock; see deadlineOffset
	withTTL    int   // number of nodes with a TTL, including masked ones until they are swept
	nextDue    int64 // no entry of the expiry queue has an earlier deadline

	removals *removals // directories that were removed lazily
}

// renumber makes the indexes continue above index. Clients may have seen events up to it that this tree
// has never had, so no watch may begin there.
func (h *head) renumber(index uint64) {
	h.Frontier, h.LoadedAt = max(h.Frontier, index), max(h.LoadedAt, index)
}

// The first byte of a checkpoint record. Format 2 adds the origin of a copied tree, and format 3
// the wall clock offset and the removals. The encoder uses the lowest format that is sufficient.
const (
	checkpointFormat         = formats.CheckpointPlain
	checkpointFormatLineage  = formats.CheckpointLineage
	checkpointFormatRemovals = formats.CheckpointRemovals
)

// checkpoint is all the state of the tree beside its versions and events.
type checkpoint = replicated.Checkpoint[head]

func encodeCheckpoint(c *checkpoint) []byte {
	h := &c.Head
	format := byte(checkpointFormat)
	if h.Lineage != "" || h.LoadedAt != 0 {
		format = checkpointFormatLineage
	}
	if h.wallOffset != 0 || h.removals != nil {
		format = checkpointFormatRemovals
	}
	b := append(make([]byte, 0, 128), format)
	for _, n := range []uint64{
		uint64(c.Group), uint64(c.Groups),
		h.RaftIndex, h.Frontier, h.Hash, uint64(h.clock), uint64(h.withTTL), uint64(h.nextDue),
		h.Oldest, h.Newest, uint64(h.Events), c.Trimmed,
	} {
		b = binary.AppendUvarint(b, n)
	}
	if h.Truncated {
		b = append(b, 1)
	} else {
		b = append(b, 0)
	}
	if format >= checkpointFormatLineage {
		b = wire.AppendText(binary.AppendUvarint(b, h.LoadedAt), h.Lineage)
	}
	if format >= checkpointFormatRemovals {
		b = h.removals.appendTo(binary.AppendVarint(b, h.wallOffset))
	}
	return c.Sessions.AppendTo(b)
}

func decodeCheckpoint(s string) (checkpoint, error) {
	in := wire.NewReader(s)
	format := in.Byte()
	if in.Err() == nil && (format < checkpointFormat || format > checkpointFormatRemovals) {
		return checkpoint{}, fmt.Errorf("checkpoint format %d is unknown", format)
	}
	var c checkpoint
	h := &c.Head
	c.Group, c.Groups = int(in.Uvarint()), int(in.Uvarint())
	h.RaftIndex, h.Frontier, h.Hash = in.Uvarint(), in.Uvarint(), in.Uvarint()
	h.clock, h.withTTL, h.nextDue = int64(in.Uvarint()), int(in.Uvarint()), int64(in.Uvarint())
	h.Oldest, h.Newest, h.Events = in.Uvarint(), in.Uvarint(), int(in.Uvarint())
	c.Trimmed = in.Uvarint()
	h.Truncated = in.Byte() == 1
	if format >= checkpointFormatLineage {
		h.LoadedAt, h.Lineage = in.Uvarint(), in.Text()
	}
	if format >= checkpointFormatRemovals {
		h.wallOffset, h.removals = in.Varint(), readRemovals(&in)
	}
	c.Sessions = replicated.ReadSessions(&in)
	if err := in.End(); err != nil {
		return checkpoint{}, fmt.Errorf("checkpoint: %w", err)
	}
	return c, nil
}
