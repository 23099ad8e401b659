package raftfilter

import pb "github.com/lni/dragonboat/v4/raftpb"

// Dragonboat changes a group's voters when it applies the change, and stops a replica that applies its own removal.
// So the removed replica can be the only one that knows of the commit:
//
//   - The leader announces the commit before it saves its commit index, and crashes between the two.
//   - The leaving replica wins an election with its removal in the log, commits it, and stops before it has told anybody.
//
// The others then still count it as a voter. If they need its vote, as one of two always does, they campaign for ever.
//
// The leaving member runs until its removal is complete, so it responds in place of its replica: it tells a candidate
// what is committed. The candidate applies the removal, and campaigns again among the voters that are left.
//
// Invariant: the response commits only an entry that this member knows to be committed, and names that entry's term.
// Raft accepts it only if its own log has the same entry, and so the same entries before it. That holds whoever leads.
// The response has no entries, so it cuts no log, and has the candidate's own term, so it ends no leadership.
//
// Saving the commit index before announcing it would prevent only the first case.

// answerForRemoved responds to a request for a pre-vote, if its replica was removed.
func (f *Filter) answerForRemoved(m *pb.Message) {
	if m.Type != pb.RequestPreVote || f.cfg.Removed == nil {
		return
	}
	// A candidate that lacks the entry gets no response: it would follow this member, and ignore better candidates meanwhile.
	if commit, term, ok := f.cfg.Removed(m.ShardID); ok && m.LogIndex >= commit && m.LogTerm >= term {
		f.cfg.Reply(pb.Message{
			Type: pb.Replicate, ShardID: m.ShardID, From: m.To, To: m.From, LogIndex: commit, LogTerm: term, Commit: commit,
			Term: m.Term - 1, // a pre-vote is for the next term
		})
	}
}
