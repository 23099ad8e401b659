package cluster

import (
	"errors"
	"time"
)

// Stores are replaced only while raft does not run. So a starting member that has no room for a snapshot
// opens again, with groupstore.Config.ReplaceOutdated. One that serves does so at its next start.

// reopenPause is the least time for which raft runs between two such attempts.
const reopenPause = time.Minute

var errNoSnapshotRoom = errors.New("cluster: no room for a snapshot")

// makeRoom is called when this member has refused a snapshot.
func (n *Node) makeRoom() {
	n.freeGarbage()
	select {
	case n.noRoom <- struct{}{}:
	default:
	}
}

// reopenAfter returns the time from which a refused snapshot ends the catch-up that begins now. It reports
// false for a new member, which has no outdated store.
func (n *Node) reopenAfter() (time.Time, bool) {
	if n.replaceOutdated {
		return time.Now().Add(reopenPause), n.id.Published
	}
	return time.Time{}, n.id.Published
}
