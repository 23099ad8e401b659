package raftfilter

import (
	"sort"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// hideMemory makes a follower report that it has no entries in memory. limitIntake bounds them instead.
func (f *Filter) hideMemory(m *pb.Message) {
	if f.cfg.Applied != nil {
		m.Hint = 0
	}
}

// limitIntake removes the entries from an append if its replica has too many left to apply. Raft responds to
// the empty append, and the leader offers the entries again at its next heartbeat.
func (f *Filter) limitIntake(m *pb.Message) {
	if f.cfg.Applied == nil || len(m.Entries) == 0 {
		return
	}
	applied, limited := f.cfg.Applied(m.ShardID)
	f.mu.Lock()
	defer f.mu.Unlock()
	if limited && !record(f.locals, m.ShardID).admit(m, applied, f.cfg.MaxUnapplied) {
		m.Entries = nil
	}
}

// receivedAppend stands for the entries of one append, whether or not raft has accepted them.
type receivedAppend struct {
	last       uint64 // index
	start, end uint64 // positions in the bytes of all appends
}

// admit reports whether an append with entries may go to a replica that has applied its log up to an index.
//
// Only committed entries count against limit, because the others may need further entries to be committed. Entries
// that raft has rejected do not count for ever either: the leader goes back, and this append then replaces them.
func (l *local) admit(m *pb.Message, applied, limit uint64) bool {
	list := l.unapplied
	upTo := func(index uint64) int {
		return sort.Search(len(list), func(i int) bool { return list[i].last > index })
	}
	if done := upTo(applied); done < len(list) {
		list = list[done:]
	} else {
		list = list[:0] // keeps the array
	}
	list = list[:upTo(m.LogIndex)]
	committed := upTo(m.Commit)
	admitted := committed == 0 || list[committed-1].end-list[0].start < limit
	if admitted {
		next := receivedAppend{last: m.LogIndex + uint64(len(m.Entries))}
		if len(list) > 0 {
			next.start = list[len(list)-1].end
		}
		next.end = next.start + pb.GetEntrySliceInMemSize(m.Entries)
		list = append(list, next)
	}
	l.unapplied = list
	return admitted
}
