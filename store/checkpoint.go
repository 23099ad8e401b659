package store

import (
	"encoding/binary"
	"fmt"

	"github.com/witan-kv/witan/store/internal/wire"
)

// The first byte of a ledger record. The second format also tells what the
// tree was copied from, and the third how deadlines are made and which nodes are
// hidden. The first that will do is written.
const (
	ledgerFormat         = 1
	ledgerFormatSeeded   = 2
	ledgerFormatRemovals = 3
)

// ledger is all that Apply depends on beside the tree, and what else must be
// known of a database without looking at its records. It is written with every
// commit and travels in snapshots.
type ledger struct {
	group, groups int
	head          head
	trimmed       uint64 // no stretch of the history ends below this index
	repeats       dedup
}

func (l *ledger) encode() []byte {
	h := &l.head
	format := byte(ledgerFormat)
	if h.seed != "" || h.born != 0 {
		format = ledgerFormatSeeded
	}
	if h.wallOffset != 0 || h.removals != nil {
		format = ledgerFormatRemovals
	}
	b := append(make([]byte, 0, 128), format)
	for _, n := range []uint64{
		uint64(l.group), uint64(l.groups),
		h.raftIndex, h.frontier, h.hash, uint64(h.clock), uint64(h.timed), uint64(h.sweep),
		h.oldest, h.newest, uint64(h.count), l.trimmed,
	} {
		b = binary.AppendUvarint(b, n)
	}
	if h.dropped {
		b = append(b, 1)
	} else {
		b = append(b, 0)
	}
	if format >= ledgerFormatSeeded {
		b = wire.AppendText(binary.AppendUvarint(b, h.born), h.seed)
	}
	if format >= ledgerFormatRemovals {
		b = h.removals.appendTo(binary.AppendVarint(b, h.wallOffset))
	}
	return l.repeats.appendTo(b)
}

func decodeLedger(s string) (ledger, error) {
	in := wire.NewReader(s)
	format := in.Byte()
	if in.Err() == nil && (format < ledgerFormat || format > ledgerFormatRemovals) {
		return ledger{}, fmt.Errorf("ledger format %d is unknown", format)
	}
	var l ledger
	h := &l.head
	l.group, l.groups = int(in.Uvarint()), int(in.Uvarint())
	h.raftIndex, h.frontier, h.hash = in.Uvarint(), in.Uvarint(), in.Uvarint()
	h.clock, h.timed, h.sweep = int64(in.Uvarint()), int(in.Uvarint()), int64(in.Uvarint())
	h.oldest, h.newest, h.count = in.Uvarint(), in.Uvarint(), int(in.Uvarint())
	l.trimmed = in.Uvarint()
	h.dropped = in.Byte() == 1
	if format >= ledgerFormatSeeded {
		h.born, h.seed = in.Uvarint(), in.Text()
	}
	if format >= ledgerFormatRemovals {
		h.wallOffset, h.removals = in.Varint(), readRemovals(&in)
	}
	l.repeats = readDedup(&in)
	if err := in.End(); err != nil {
		return ledger{}, fmt.Errorf("ledger: %w", err)
	}
	return l, nil
}
