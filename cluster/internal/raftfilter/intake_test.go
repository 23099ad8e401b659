package raftfilter

import (
	"testing"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

func TestIntakeIsLimitedByCommittedEntries(t *testing.T) {
	const size, limit = 1000, 2500
	var l local
	for _, step := range []struct {
		what                   string
		index, commit, applied uint64
		admitted               bool
	}{
		{"the first", 1, 0, 0, true},
		{"uncommitted", 2, 0, 0, true},
		{"uncommitted", 3, 0, 0, true},
		{"uncommitted beyond the limit", 4, 0, 0, true},
		{"two are committed", 5, 2, 0, true},
		{"three are committed", 6, 3, 0, false},
		{"one of them is applied", 6, 3, 1, true},
		{"all are applied", 7, 6, 6, true},
		{"after a gap", 20, 30, 7, true},
		{"after a gap", 21, 30, 7, true},
		{"after a gap", 22, 30, 7, true},
		{"after a gap, beyond the limit", 23, 30, 7, false},
		{"the leader goes back", 8, 30, 7, true},
	} {
		m := pb.Message{LogIndex: step.index - 1, Commit: step.commit, Entries: []pb.Entry{{Cmd: make([]byte, size)}}}
		if got := l.admit(&m, step.applied, limit); got != step.admitted {
			t.Errorf("%s: entry %d is admitted: %t", step.what, step.index, got)
		}
	}
}
