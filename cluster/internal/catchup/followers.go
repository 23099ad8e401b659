package catchup

import (
	"strconv"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const (
	// Absence is how long a receiver may be silent, for example because it restarts.
	Absence = time.Minute

	// A member takes few entries while it installs a snapshot, and does not tell its leader how far it is. So it
	// counts as stalled only after leastPatience and the time of an install at slowestInstall bytes a second.
	leastPatience  = 10 * time.Minute
	slowestInstall = 1 << 20

	// leastBacklog bytes of the log are worth sending however small a snapshot would be.
	leastBacklog = 64 << 20
)

// Peer is what a leader knows of another member.
type Peer struct {
	ID           uint64
	Acknowledged uint64 // raft index
	Heard        bool   // in the last seconds
	Connected    bool
}

// Log describes this member's raft log. Sizes are in bytes.
type Log struct {
	Follows       bool // another member leads, so this member sees no acknowledgements
	First, Commit uint64
	Due           uint64 // index up to which its limits would cut it
	BytesAfter    func(index uint64) int64
	Room          int64 // how large the log may be
	SnapshotBytes int64 // what a snapshot would cost
}

// Followers decides which entries the leader of a group keeps for other members. It is safe for concurrent use.
//
// A member that is alive and advances keeps its entries while they are smaller than a snapshot. A receiver, which is a
// member that gets a snapshot or has just got it, keeps them as far as the disk allows: its next snapshot would take
// as long, and leave it as far behind.
type Followers struct {
	Logger zerolog.Logger

	mu sync.Mutex
	of map[uint64]*follower
}

type follower struct {
	has      uint64    // it needs the entries after this index
	advanced time.Time // when has last rose, or the member last lacked nothing
	heard    time.Time
	received time.Time // when it last got a part of a snapshot
	asked    time.Time // see Asks
	behind   bool      // it has not caught up since then
	holding  bool      // the last cut has spared entries for it
	pause    pause
}

func (fs *Followers) followerLocked(member uint64) *follower {
	if fs.of == nil {
		fs.of = map[uint64]*follower{}
	}
	if fs.of[member] == nil {
		fs.of[member] = &follower{advanced: time.Now()}
	}
	return fs.of[member]
}

// Receives records that a member is getting a snapshot, after which it needs the entries behind index.
func (fs *Followers) Receives(member, index uint64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f, now := fs.followerLocked(member), time.Now()
	f.has, f.advanced, f.heard, f.received, f.behind = index, now, now, now, true
}

// Asks records that a member has asked all members to keep their logs. Any of them may be its next leader.
func (fs *Followers) Asks(member uint64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.followerLocked(member).asked = time.Now()
}

// Failed records that the transfer to a member has broken off. The next snapshot will be newer.
func (fs *Followers) Failed(member uint64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.followerLocked(member)
	*f = follower{advanced: time.Now(), asked: f.asked, pause: f.pause}
}

// Droppable returns the highest index up to log.Due that none of the peers needs.
func (fs *Followers) Droppable(log Log, peers []Peer) uint64 {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	droppable := log.Due
	for _, p := range peers {
		f := fs.followerLocked(p.ID)
		f.update(p, log.Commit)
		has := max(f.has+1, log.First) - 1
		if f.behind && p.Acknowledged < f.has {
			// Raft does not know the index of a streamed snapshot. Without an acknowledgement it asks from an older index.
			has = max(log.First, 1) - 1
		}
		if time.Since(f.asked) < Absence && !f.paused() && log.BytesAfter(has) <= log.Room {
			droppable = min(droppable, has)
			continue
		}
		if log.Follows || has >= log.Due || f.has+1 < log.First { // in the last case it needs a snapshot anyway
			f.holding = false
			continue
		}
		reason := f.whyNotKept(p, log)
		if reason == "" {
			droppable, f.holding = min(droppable, has), true
			continue
		}
		if f.behind && (f.holding || p.Heard) {
			fs.Logger.Warn().Str("member", strconv.FormatUint(p.ID, 16)).Str("reason", reason).Int64("bytes", log.BytesAfter(f.has)).
				Msg("the raft log is no longer kept for a member that got a snapshot")
		}
		if f.behind && reason == ForDisk && !f.paused() {
			f.pause.begin()
		}
		f.behind, f.holding = false, false
	}
	return droppable
}

// Behind returns how many entries a receiver lacks. It is 0 once the receiver has caught up or was given up.
func (fs *Followers) Behind(p Peer, commit uint64) uint64 {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.followerLocked(p.ID)
	if f.update(p, commit); !f.behind || !f.alive(p) {
		return 0
	}
	return commit - min(f.has, commit)
}

// inFlight is the number of entries that a member which keeps up may lack.
const inFlight = 500

// alive reports false as soon as a member stops. A member that holds the log back may reconnect first.
func (f *follower) alive(p Peer) bool { return p.Heard && (p.Connected || f.holding) }

func (f *follower) update(p Peer, commit uint64) {
	if p.Acknowledged > f.has || f.has >= commit {
		f.has, f.advanced = max(f.has, p.Acknowledged), time.Now()
	}
	if p.Heard && p.Connected {
		f.heard = time.Now()
		f.behind = f.behind && (p.Acknowledged < f.has || f.has+inFlight < commit)
	}
}

// whyNotKept returns "" if the entries after f.has are to be kept.
func (f *follower) whyNotKept(p Peer, log Log) string {
	patience := leastPatience + time.Duration(log.SnapshotBytes/slowestInstall)*time.Second
	receiver := f.behind || time.Since(f.received) < patience // its log can catch up before its install ends
	excused := f.behind || receiver && p.Connected            // heartbeats can wait behind the snapshot of another group
	switch backlog := log.BytesAfter(f.has); {
	case !f.alive(p) && (!excused || time.Since(f.heard) > Absence):
		return "silent"
	case time.Since(f.advanced) > patience:
		return "stalled"
	case backlog > log.Room:
		return ForDisk
	case !receiver && backlog > max(log.SnapshotBytes, leastBacklog):
		return "a snapshot is smaller"
	}
	return ""
}
