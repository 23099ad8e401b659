package badgerguard

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"github.com/dgraph-io/ristretto/v2/z"

	"github.com/witan-kv/witan/internal/util/dirglob"
)

// Open notes which keys point into the value log, for all tables in parallel. So VerifyValues need not
// merge all entries with one iterator, which would be most of the time of a start.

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

// maxSpanGap is the most entries without a pointer that lie between two others in a span. Stepping
// over them costs about as much as a seek.
const maxSpanGap = 32

// maxTailBytes exceeds the checksum and the two lengths that end a table. Any value in the log is longer.
const maxTailBytes = 64

// appendTablePointers appends spans with all keys that have a pointer in a table, which must be verified.
func appendTablePointers(spans []keySpan, path string) (_ []keySpan, err error) {
	file, err := z.OpenMmapFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	o := BadgerOptions("")
	t, err := table.OpenTable(file, table.Options{BlockSize: o.BlockSize, Compression: o.Compression})
	if err != nil {
		return nil, classifyOpenError(path, err)
	}
	defer func() { err = errors.Join(err, t.Close(-1)) }() // releasing its reference would delete the file
	// OnDiskSize counts the values in the log, and all of the file but its tail. It may have overflowed.
	if tail := t.Size() - int64(t.OnDiskSize()); tail >= 0 && tail < maxTailBytes {
		return spans, nil
	}
	it := t.NewIterator(table.NOCACHE)
	defer it.Close()
	var last []byte // the newest key of the open span
	gap := maxSpanGap + 1
	endSpan := func() {
		if len(last) > 0 {
			spans[len(spans)-1].last = string(last)
		}
	}
	for it.Rewind(); it.Valid(); it.Next() {
		if it.Value().Meta&bitValuePointer == 0 {
			gap++
			continue
		}
		key := y.ParseKey(it.Key())
		if gap > maxSpanGap {
			endSpan()
			spans = append(spans, keySpan{first: string(key)})
		}
		last, gap = append(last[:0], key...), 0
	}
	endSpan()
	return spans, nil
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
