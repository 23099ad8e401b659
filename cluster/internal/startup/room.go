package startup

import (
	"errors"
	"time"
)

// Stores are replaced only while raft does not run. So a starting member that has no room for a snapshot
// opens again, with groupstore.Config.ReplaceOutdated. One that serves does so at its next start.

// reopenPause is the least time for which raft runs between two such attempts.
const reopenPause = time.Minute

var errNoSnapshotRoom = errors.New("cluster: no room for a snapshot")

// makeRoom is called when this member has rejected a snapshot.
func (s *starter) makeRoom() {
	s.Groups.Refusals.Own.Store(true)
	s.Groups.FreeGarbage()
	select {
	case s.noRoom <- struct{}{}:
	default:
	}
}

// reopenAfter returns the time from which a rejected snapshot ends the catch-up that begins now. It reports
// false for a new member, which has no outdated store.
func (s *starter) reopenAfter() (time.Time, bool) {
	if s.replaceOutdated {
		return time.Now().Add(reopenPause), s.id.Published
	}
	return time.Time{}, s.id.Published
}
