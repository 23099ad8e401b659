package mvcc

import (
	"fmt"
	"testing"
)

// TestCutSegments checks that segments stay small, and that of two segments with the same end, the
// one from the earlier flush begins no later.
func TestCutSegments(t *testing.T) {
	var all []event
	for i := range uint64(3000) {
		all = append(all, event{index: 4 + 4*i, size: 50 + int(i*i%997)})
		if i%500 == 250 {
			all[i].size = 100_000
		}
	}
	begins := map[uint64]uint64{} // of the segment that ends at an index
	for from := 0; from < len(all); from += 7 {
		next := from
		err := cutSegments(all[from:], func(segment []event) error {
			begin, end, size := segment[0].index, segment[len(segment)-1].index, 0
			if begin != all[next].index {
				t.Fatalf("a segment begins at %d, not %d", begin, all[next].index)
			}
			next += len(segment)
			for i := range segment {
				size += segment[i].size
			}
			if size > 4*segmentBytes && len(segment) > 1 {
				t.Errorf("a segment of %d events has %d bytes", len(segment), size)
			}
			if before, ok := begins[end]; ok && before > begin {
				t.Errorf("the segment up to %d began at %d and begins at %d", end, before, begin)
			}
			begins[end] = begin
			return nil
		})
		if err != nil || next != len(all) {
			t.Fatalf("cut %d of %d: %v", next, len(all), err)
		}
	}
}

// FuzzSegment checks that decodeSegment never panics, and that accepted input survives a round
// trip.
func FuzzSegment(f *testing.F) {
	f.Add(string(encodeSegment([]event{{index: 4, value: "a"}, {index: 300}, {index: 301, value: "bc"}})), uint64(301))
	f.Add("", uint64(0))
	f.Add("\x05\x01", uint64(5))
	f.Fuzz(func(t *testing.T, s string, end uint64) {
		var events []event
		err := decodeSegment(s, end, func(index uint64, value string) bool {
			events = append(events, event{index: index, value: value})
			return true
		})
		if err != nil {
			return
		}
		again := events[:0:0]
		err = decodeSegment(string(encodeSegment(events)), end, func(index uint64, value string) bool {
			again = append(again, event{index: index, value: value})
			return true
		})
		if err != nil || fmt.Sprint(events) != fmt.Sprint(again) {
			t.Fatalf("%v becomes %v, %v", events, again, err)
		}
	})
}
