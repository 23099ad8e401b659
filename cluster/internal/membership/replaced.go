package membership

import "slices"

// A replacement is a removal and then an addition, and either process may die between the two. So the removal names
// the data directory that has asked for it, in a field that earlier releases know and ignore. From that, every member
// can finish the replacement in the same role, and can tell the former member that no operator has removed it.
//
// As in fresh.go, this is derived from the log and is no part of the table. A member that starts from a later
// snapshot of the meta group sees an ordinary removal.

// replacements is what the log says about replaced members.
type replacements struct {
	former   []uint64
	vacant   []PeerURLs // of former members whose successors are not added yet
	learners []PeerURLs // likewise, of those that were learners
}

// noteReplacement follows a command that was applied. The caller holds s.mu.
func (s *State) noteReplacement(cmd *command) {
	switch r := &s.replacements; {
	case cmd.Op == opRemove && cmd.Instance != 0:
		r.former = append(r.former, cmd.ID)
		old := s.table.Members[cmd.ID]
		r.vacant = append(r.vacant, old.PeerURLs)
		if old.IsLearner {
			r.learners = append(r.learners, old.PeerURLs)
		}
	case cmd.Op == opAdd || cmd.Op == opAddLearner:
		r.vacant = slices.DeleteFunc(r.vacant, func(urls PeerURLs) bool { return equalSets(urls, cmd.PeerURLs) })
		r.learners = slices.DeleteFunc(r.learners, func(urls PeerURLs) bool { return SameURLs(urls, cmd.PeerURLs) })
	}
}

// replaced reports whether a member was removed in favour of a process without data.
func (s *State) replaced(id uint64) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Contains(s.replacements.former, id)
}

// awaitsSuccessor reports whether the replacement of a member with these peer URLs is half done.
func (s *State) awaitsSuccessor(urls PeerURLs) bool {
	s.mu.RLock()
	vacant := slices.Clone(s.replacements.vacant)
	s.mu.RUnlock() // SameURLs may wait for DNS
	return slices.ContainsFunc(vacant, func(former PeerURLs) bool { return SameURLs(former, urls) })
}

// awaitsLearner reports whether the replacement of a learner with these peer URLs is half done.
func (s *State) awaitsLearner(urls PeerURLs) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.ContainsFunc(s.replacements.learners, func(former PeerURLs) bool { return SameURLs(former, urls) })
}
