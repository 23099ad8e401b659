package mvcc

import (
	"encoding/binary"
	"fmt"

	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/wire"
)

// The history is stored in segments. A segment is a run of events in one Badger entry, under the
// history key of its last event:
//
//	delta length value    for each event
//
// Numbers are varints. delta is the event's index minus the previous index in the segment, if any.
//
// A segment has the Badger version of the checkpoint that covers it, not that of an index, because
// the history is never read as of an earlier time. So the segments of a torn flush can be deleted
// (DB.DropTornSegments), and their events written again at a higher version.
//
// Invariant: the segments of a database in use are disjoint, and hold all flushed events of the
// history.

// event is an entry of the history. Its value is opaque to this package.
type event struct {
	index uint64
	value string
	size  int // bytes of all versions that the event made
}

// segmentBytes is the average total size of the events of a segment.
const segmentBytes = 1 << segmentBits

const (
	eventOverhead = 4 // the usual size of an encoded event beside its value, rounded up
	// maxSegmentBytes limits the encoding of a segment of several events.
	maxSegmentBytes = badgerguard.ValueThreshold - binary.MaxVarintLen64
)

// The average sizes of segments and windows, as powers of two.
const (
	segmentBits = 15
	windowBits  = 20
)

// Values of an entry's user meta byte in Badger.
const (
	metaPack      = 1 // a pack
	metaWindowEnd = 2 // the last segment of a window
	metaUnpacked  = 3 // an imported segment: the versions of its events are not packed

	metaJournalStart = 4 // the first part of a journal that replaces the earlier parts
)

// endsSegment reports whether e is the last event of its segment. That is so with a probability of
// size/segmentBytes. It depends only on the event, not on where a flush began.
func (e *event) endsSegment() bool { return indexHash(e.index, segmentBits) < uint64(e.size) }

// endsWindow reports whether e is the last event of its window (see pack.go). It then also ends a
// segment.
func (e *event) endsWindow() bool { return indexHash(e.index, windowBits) < uint64(e.size) }

// indexHash spreads indexes evenly over numbers of the given width (Fibonacci hashing).
func indexHash(index uint64, bits int) uint64 { return index * 0x9e3779b97f4a7c15 >> (64 - bits) }

// cutSegments divides events into segments and calls each for them.
func cutSegments(events []event, each func(segment []event) error) error {
	begin, encoded := 0, 0
	for i := range events {
		// A large event gets its own segment. With the usual threshold, segments stay out of the value log,
		// which is not compressed.
		size := len(events[i].value) + eventOverhead
		if encoded += size; i > begin && (events[i].size >= segmentBytes || encoded >= maxSegmentBytes) {
			if err := each(events[begin:i]); err != nil {
				return err
			}
			begin, encoded = i, size
		}
		if events[i].endsSegment() || i == len(events)-1 {
			if err := each(events[begin : i+1]); err != nil {
				return err
			}
			begin, encoded = i+1, 0
		}
	}
	return nil
}

func encodeSegment(segment []event) []byte {
	var n int
	for i := range segment {
		n += len(segment[i].value) + eventOverhead
	}
	b := make([]byte, 0, n+binary.MaxVarintLen64)
	var last uint64
	for i := range segment {
		b = binary.AppendUvarint(b, segment[i].index-last)
		b = wire.AppendText(b, segment[i].value)
		last = segment[i].index
	}
	return b
}

// decodeSegment calls each for the events of the segment that ends at index end, until each returns
// false.
func decodeSegment(s string, end uint64, each func(index uint64, value string) bool) error {
	var index uint64
	for in := wire.NewReader(s); in.Rest() != ""; {
		delta, value := in.Uvarint(), in.Text()
		if in.Err() != nil || delta == 0 || delta > end-index || (in.Rest() == "") != (index+delta == end) {
			return fmt.Errorf("store: read history: %w", wire.ErrMalformed)
		}
		if index += delta; !each(index, value) {
			break
		}
	}
	return nil
}

// segmentEntry returns the entry for a segment that the next checkpoint will cover.
func (d *DB) segmentEntry(segment []event, meta byte) badgerguard.Entry {
	key := HistoryKey(segment[len(segment)-1].index)
	return badgerguard.Entry{Key: key, Version: d.commit + 1, Value: encodeSegment(segment), Meta: meta}
}
