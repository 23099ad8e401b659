package leadrank

import "time"

// Hold is an operator's choice of the leader. The former leader adds it to its reports, so it ends when that
// member comes back from a restart. The zero Hold chooses nobody.
type Hold struct {
	Member uint64
	Term   uint64 // in which Member leads the main group; a later term ends the Hold
	Until  time.Time
}

// SetHold replaces the Hold in this member's reports.
func (t *Table) SetHold(h Hold) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hold = h
}

// Held reports whether a peer has reported a Hold for a member that is still valid in a term of the main group.
func (t *Table) Held(member, term uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.peers {
		if h := r.hold; h.Member == member && term <= h.Term && time.Now().Before(h.Until) {
			return true
		}
	}
	return false
}
