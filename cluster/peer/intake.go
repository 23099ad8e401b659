package peer

import (
	"sort"
	"sync"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// A replica keeps entries in memory until it has applied them, and a leader sends them as fast as the link
// allows. Dragonboat's remedy is a report to the leader, which then rejects all writes for eight election
// timeouts (docs/internals/libraries.md §2.3). So a follower that is slow or catches up would stop a
// healthy quorum. Instead it withholds the report, and takes no more entries while it has too many.

// intake knows the sizes of the entries that this member's replicas have received and not applied.
type intake struct {
	mu     sync.Mutex
	shards map[uint64][]received // ascending
}

// received stands for the entries of one append, whether or not raft has accepted them.
type received struct {
	last       uint64 // index
	start, end uint64 // positions in the bytes of all appends
}

// admit reports whether an append with entries may go to a replica that has applied its log up to an index.
//
// Only committed entries count against limit, because the others may need further entries to be committed. Entries
// that raft has rejected do not count for ever either: the leader goes back, and this append then replaces them.
func (in *intake) admit(m *pb.Message, applied, limit uint64) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	list := in.shards[m.ShardID]
	upTo := func(index uint64) int {
		return sort.Search(len(list), func(i int) bool { return list[i].last > index })
	}
	list = list[upTo(applied):]
	list = list[:upTo(m.LogIndex)]
	committed := upTo(m.Commit)
	admitted := committed == 0 || list[committed-1].end-list[0].start < limit
	if admitted {
		next := received{last: m.LogIndex + uint64(len(m.Entries))}
		if len(list) > 0 {
			next.start = list[len(list)-1].end
		}
		next.end = next.start + pb.GetEntrySliceInMemSize(m.Entries)
		list = append(list, next)
	}
	if in.shards == nil {
		in.shards = map[uint64][]received{}
	}
	in.shards[m.ShardID] = list
	return admitted
}

// limitIntake removes the entries from an append if its replica has too many. Raft responds to the empty
// append, which makes the leader offer the entries again at its next heartbeat.
func (t *Transport) limitIntake(m *pb.Message) {
	if t.cfg.Applied == nil || m.Type != pb.Replicate || len(m.Entries) == 0 {
		return
	}
	if applied, ok := t.cfg.Applied(m.ShardID); ok && !t.intake.admit(m, applied, t.cfg.MaxUnapplied) {
		m.Entries = nil
	}
}

// withholdSizes makes a follower's reports say that it has no entries in memory.
func (t *Transport) withholdSizes(messages []pb.Message) {
	for i := range messages {
		if t.cfg.Applied != nil && messages[i].Type == pb.RateLimit {
			messages[i].Hint = 0
		}
	}
}
