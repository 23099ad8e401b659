package badgerguard

import (
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4/y"

	"github.com/witan-kv/witan/internal/dirglob"
)

// Open reads all tables to verify them, and notes meanwhile which keys point into the value log. So
// VerifyValues need not read all entries a second time, which would be most of the time of a start.

// keySpan is the keys from first through last, without versions.
type keySpan struct{ first, last string }

// mergeSpans sorts spans, and joins those that overlap.
func mergeSpans(spans []keySpan) (merged []keySpan) {
	slices.SortFunc(spans, func(a, b keySpan) int { return strings.Compare(a.first, b.first) })
	for _, s := range spans {
		if n := len(merged) - 1; n >= 0 && s.first <= merged[n].last {
			merged[n].last = max(merged[n].last, s.last)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// appendBlockPointers appends the span of the keys in a block that have a pointer, if any has. The block's
// checksum must have been verified, and cut off.
//
// A block ends with the offsets of its entries, in the machine's byte order, and their number. An entry
// has the length of the prefix that it shares with the first key and that of its own part of the key,
// also in the machine's order, then that part, and then the bits of its value.
func appendBlockPointers(spans []keySpan, block []byte) []keySpan {
	end := len(block) - 4
	offsets := block[end-4*int(binary.BigEndian.Uint32(block[end:])) : end]
	var first, last []byte
	for offset := range slices.Chunk(offsets, 4) {
		entry := block[binary.NativeEndian.Uint32(offset):]
		if entry[4+int(binary.NativeEndian.Uint16(entry[2:]))]&bitValuePointer == 0 {
			continue
		}
		if last = entry; first == nil {
			first = entry
		}
	}
	if first == nil {
		return spans
	}
	key := func(entry []byte) string {
		shared, own := binary.NativeEndian.Uint16(entry), binary.NativeEndian.Uint16(entry[2:])
		return string(y.ParseKey(slices.Concat(block[4:][:shared], entry[4:][:own])))
	}
	return append(spans, keySpan{key(first), key(last)})
}

// appendMemtablePointers appends the keys that have a pointer in the memtable logs of dir. Like Badger, it
// takes the first bad entry for the end of a log.
func appendMemtablePointers(spans []keySpan, dir string) ([]keySpan, error) {
	logs, err := dirglob.Glob(dir, "*.mem")
	if err != nil {
		return nil, err
	}
	for _, path := range logs {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		in := newLogReader(f)
		for key := in.entry(); key != nil; key = in.entry() {
			if in.buf[0]&bitValuePointer != 0 {
				name := string(y.ParseKey(key))
				spans = append(spans, keySpan{name, name})
			}
		}
		if errors.Is(in.err, ErrDamaged) {
			in.err = nil
		}
		if err := errors.Join(in.err, f.Close()); err != nil {
			return nil, err
		}
	}
	return spans, nil
}
