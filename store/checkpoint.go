package store

import (
	"encoding/binary"
	"fmt"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// head is the state of the tree beside its nodes. It is copied as a whole, and published atomically
// with the versions of each command.
type head struct {
	mvcc.Bounds // log position, frontier, and extent of the history

	hash uint64 // running hash of all versions and positions so far

	clock      int64 // the group clock in nanoseconds
	wallOffset int64 // lead of the members' wall clocks over clock; see deadlineOffset
	withTTL    int   // number of nodes with a TTL, including masked ones until they are swept
	nextDue    int64 // no entry of the expiry queue has an earlier deadline

	removals *removals // directories that were removed lazily
	lineage  string    // name of the backup or copy that the tree started from, or ""
}

// The first byte of a checkpoint record. Format 2 adds the origin of a copied tree, and format 3
// the wall clock offset and the removals. encode uses the lowest format that is sufficient.
const (
	checkpointFormat         = 1
	checkpointFormatLineage  = 2
	checkpointFormatRemovals = 3
)

// checkpoint is all the state of a store beside its versions and events. It is written with every
// flush and is part of every snapshot.
type checkpoint struct {
	group, groups int
	head          head
	trimmed       uint64 // see mvcc.Checkpoint
	dedup         dedup
}

// encodeCheckpoint returns the checkpoint record for a flush. The caller holds applyMu.
func (s *Store) encodeCheckpoint(h head, trimmed uint64) []byte {
	c := checkpoint{group: s.opt.Group, groups: s.opt.Groups, head: h, trimmed: trimmed, dedup: s.dedup}
	return c.encode()
}

func (c *checkpoint) encode() []byte {
	h := &c.head
	format := byte(checkpointFormat)
	if h.lineage != "" || h.LoadedAt != 0 {
		format = checkpointFormatLineage
	}
	if h.wallOffset != 0 || h.removals != nil {
		format = checkpointFormatRemovals
	}
	b := append(make([]byte, 0, 128), format)
	for _, n := range []uint64{
		uint64(c.group), uint64(c.groups),
		h.RaftIndex, h.Frontier, h.hash, uint64(h.clock), uint64(h.withTTL), uint64(h.nextDue),
		h.Oldest, h.Newest, uint64(h.Events), c.trimmed,
	} {
		b = binary.AppendUvarint(b, n)
	}
	if h.Truncated {
		b = append(b, 1)
	} else {
		b = append(b, 0)
	}
	if format >= checkpointFormatLineage {
		b = wire.AppendText(binary.AppendUvarint(b, h.LoadedAt), h.lineage)
	}
	if format >= checkpointFormatRemovals {
		b = h.removals.appendTo(binary.AppendVarint(b, h.wallOffset))
	}
	return c.dedup.appendTo(b)
}

func decodeCheckpoint(s string) (checkpoint, error) {
	in := wire.NewReader(s)
	format := in.Byte()
	if in.Err() == nil && (format < checkpointFormat || format > checkpointFormatRemovals) {
		return checkpoint{}, fmt.Errorf("checkpoint format %d is unknown", format)
	}
	var c checkpoint
	h := &c.head
	c.group, c.groups = int(in.Uvarint()), int(in.Uvarint())
	h.RaftIndex, h.Frontier, h.hash = in.Uvarint(), in.Uvarint(), in.Uvarint()
	h.clock, h.withTTL, h.nextDue = int64(in.Uvarint()), int(in.Uvarint()), int64(in.Uvarint())
	h.Oldest, h.Newest, h.Events = in.Uvarint(), in.Uvarint(), int(in.Uvarint())
	c.trimmed = in.Uvarint()
	if h.Truncated = in.Byte() == 1; h.Truncated && h.Events == 0 {
		h.Start = h.Oldest // see Store.dropHistory
	}
	if format >= checkpointFormatLineage {
		h.LoadedAt, h.lineage = in.Uvarint(), in.Text()
	}
	if format >= checkpointFormatRemovals {
		h.wallOffset, h.removals = in.Varint(), readRemovals(&in)
	}
	c.dedup = readDedup(&in)
	if err := in.End(); err != nil {
		return checkpoint{}, fmt.Errorf("checkpoint: %w", err)
	}
	return c, nil
}
