package flat

import (
	"strings"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

// spansPerStep is how many spans a count scans before it offers them to the index, and asks that again.
const spansPerStep = 64

// count returns the number of records in s at a revision.
func (v *view) count(s keyrange.Range, at uint64) (total int64, err error) {
	if s.Single() {
		err = v.scanRecords(s, at, func(string, mvcc.Version) bool { total++; return true })
		return total, err
	}
	scanning := &v.store.counts.scanning
	for long := false; !s.Empty() && err == nil; {
		var keys int64
		if long {
			scanning.Lock()
			v.ScanKeysOnly = true // the index remembers these keys, so the range cache need not
			keys, s.Start, long, err = v.countStep(s, at)
			v.ScanKeysOnly = false
			scanning.Unlock()
		} else {
			keys, s.Start, long, err = v.countStep(s, at)
		}
		total += keys
	}
	return total, err
}

// countStep counts the records of s up to some end: what the index knows, and then a part of the next gap.
// long says that it has added to the index, and that the gap goes on.
func (v *view) countStep(s keyrange.Range, at uint64) (keys int64, end string, long bool, err error) {
	x := &v.store.counts
	keys, gap, keysPerByte := x.lookUp(v.DB(), s, at)
	if gap.Empty() {
		return keys, s.End, false, nil
	}
	spans := []countedSpan{{start: strings.Clone(gap.Start), changed: at}}
	end = gap.End
	err = v.scanRecords(gap, at, func(stored string, _ mvcc.Version) bool {
		if spans[len(spans)-1].paysFor(stored, keysPerByte) {
			if len(spans) == spansPerStep {
				end = stored
				return false
			}
			spans = append(spans, countedSpan{start: strings.Clone(stored), changed: at})
		}
		spans[len(spans)-1].keys++
		keys++
		return true
	})
	if err != nil {
		return 0, "", false, err
	}
	if n := len(spans); n > 1 && end == gap.End { // the last span has only the rest
		spans[n-2].keys += spans[n-1].keys
		spans = spans[:n-1]
	}
	return keys, end, x.insert(v.DB(), spans, strings.Clone(end), at) && end != gap.End, nil
}
