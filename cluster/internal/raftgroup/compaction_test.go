package raftgroup

import "testing"

// A compaction keeps the newest half of the limit.
func TestLogSize(t *testing.T) {
	s := newLogSize(100)
	for index := range uint64(12) {
		s.add(index+1, 10)
	}
	select {
	case index := <-s.dropTo:
		if index != 5 {
			t.Errorf("the log may go up to entry %d", index)
		}
	default:
		t.Error("the log may grow without end")
	}
}
