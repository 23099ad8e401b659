package raftgroup

import "testing"

// A compaction keeps the newest half of either limit.
func TestLogSize(t *testing.T) {
	for want, s := range map[uint64]*logSize{5: newLogSize(10*markBytes, 0, 0), 4: newLogSize(maxLogBytes, 8, 0)} {
		for index := range uint64(12) {
			s.add(index+1, markBytes)
		}
		if index := s.target(2); index != want || len(s.due) == 0 {
			t.Errorf("the log may go up to entry %d, want %d", index, want)
		}
		if bytes := (&Group{logSize: s}).LogBytesAfter(3); bytes != 9*markBytes {
			t.Errorf("%d bytes follow entry 3", bytes)
		}
	}
}

// The cuts by number were made before the restart. Repeating them would drop entries that a follower may need.
func TestSkippedEntriesCountOnceAndOnlyBySize(t *testing.T) {
	g := &Group{logSize: newLogSize(maxLogBytes, 8, 10)}
	for _, index := range []uint64{9, 9, 10} {
		g.CountSkipped(index, 100)
	}
	if bytes, index := g.LogBytesAfter(0), g.logSize.target(0); bytes != 200 || index != 0 {
		t.Errorf("%d bytes and a cut at %d, want 200 and no cut", bytes, index)
	}
}
