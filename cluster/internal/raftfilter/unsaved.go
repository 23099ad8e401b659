package raftfilter

import pb "github.com/lni/dragonboat/v4/raftpb"

// Dragonboat sends the appends of a step before it saves that step, so that leader and followers sync at the same
// time. With two voters or more that is safe: winning a term and committing an entry both need a response, which
// only a later step handles. The only voter does both within one step. If it crashed before the sync,
//
//   - a learner would have applied an entry, and told its client so, that the voter never had, and
//   - the voter would lead the same term again, and give the index and term of that entry to another.
//
// Invariant: an append commits only entries that its sender has saved, and has entries only if their term is saved.
//
// Holding the whole append until the sync would be safe too, but the two syncs would then follow each other.

// withholdUnsaved removes from an append what its sender would forget in a crash.
func (r *remote) withholdUnsaved(m *pb.Message, saved Position) {
	if m.Term > saved.Term {
		m.Entries = nil
	}
	r.withheld, m.Commit = m.Commit > saved.Last, min(m.Commit, saved.Last)
}

// promptCommit adds a response to a heartbeat to prompts, if a commit index was withheld from the sender of m. Raft
// handles it after its sync, and sends another append. It must come before m, or raft finds nothing left to send.
func (f *Filter) promptCommit(m *pb.Message, prompts []pb.Message) []pb.Message {
	f.mu.Lock()
	defer f.mu.Unlock()
	from := record(f.remotes, replicaID{m.From, m.ShardID})
	if !from.withheld {
		return prompts
	}
	from.withheld = false
	return append(prompts, Presence(m.ShardID, m.From, m.To, m.Term))
}
