package catchup

import (
	"strconv"
	"time"
)

// The reasons to give up the receiver of a snapshot. They appear in the log.
const (
	ForDisk   = "disk"
	ForQuorum = "quorum"
)

// Another snapshot would probably end like the last. So a receiver that was given up waits, twice as long each time,
// until it has not been given up for pauseMemory.
const (
	leastPause  = 30 * time.Second
	mostPause   = 10 * time.Minute
	pauseMemory = 6 * time.Hour
)

type pause struct {
	length time.Duration
	end    time.Time
}

func (p *pause) begin() {
	if time.Since(p.end) > pauseMemory {
		p.length = 0
	}
	p.length = min(max(2*p.length, leastPause), mostPause)
	p.end = time.Now().Add(p.length)
}

// GiveUp records that this member has ended a transfer to another, and begins a pause.
func (fs *Followers) GiveUp(member uint64, reason string) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.followerLocked(member)
	f.pause.begin()
	fs.Logger.Warn().Str("member", strconv.FormatUint(member, 16)).Str("reason", reason).Stringer("retryIn", f.pause.length).
		Msg("a snapshot was given up because its receiver is too slow")
}

// Paused reports whether a member that was given up still waits for its next snapshot.
func (fs *Followers) Paused(member uint64) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.followerLocked(member).paused()
}

func (f *follower) paused() bool { return time.Now().Before(f.pause.end) }
