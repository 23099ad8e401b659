package replicated

import (
	"time"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// Pauses between two looks at the compactions that are due.
const (
	ampleCompactPause = 250 * time.Millisecond
	tightCompactPause = 50 * time.Millisecond
	// An idle store still looks, because a trickle of writes makes tables too, and so does reclaiming space.
	idleCompactPause = 5 * time.Second
)

// A store counts as idle when idleLooks have passed without wakeBytes of writes. That is a fraction of the smallest
// table, so level 0 cannot fill up between the looks of an idle store.
const (
	idleLooks = 8
	wakeBytes = 256 << 10
)

// runCompactor keeps compactions within Options.Headroom until the store closes. The flusher may be
// waiting for a compaction, so this goroutine must never wait for the flusher.
func (s *Store[H]) runCompactor() {
	for unchanged := 0; ; unchanged++ {
		select {
		case <-s.changed:
			unchanged = 0
		default:
		}
		db, release, err := s.Engine.Hold()
		if err != nil {
			return
		}
		pause := s.compact(db.Guard, unchanged >= idleLooks)
		release()
		var wake <-chan struct{}
		if pause == idleCompactPause {
			wake = s.changed
		}
		select {
		case <-time.After(pause):
		case <-wake:
			unchanged = 0
		case <-s.closing:
			return
		}
	}
}

// compact takes one look at the compactions, and returns the pause before the next.
func (s *Store[H]) compact(db *badgerguard.DB, idle bool) time.Duration {
	if idle && db.Rest() {
		return idleCompactPause
	}
	// All groups may compact at once, and go on writing. The monitor reports a failure.
	if soon, _ := db.CompactWithin(s.compactionLimits(nil), 0.5/float64(s.opt.Groups)); soon {
		return tightCompactPause
	}
	return ampleCompactPause
}

func (s *Store[H]) compactionLimits(stop <-chan struct{}) badgerguard.Limits {
	return badgerguard.Limits{Room: s.opt.Headroom, Interrupted: s.Interrupted(stop)}
}

// CompactionBytes estimates the free disk space that the store's compactions may need for a while.
func (s *Store[H]) CompactionBytes() int64 {
	db, release, err := s.Engine.Hold()
	if err != nil {
		return 0
	}
	defer release()
	return db.Guard.CompactionBytes()
}
