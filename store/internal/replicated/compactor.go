package replicated

import (
	"time"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// Pauses between two looks at the compactions that are due.
const (
	ampleCompactPause = 250 * time.Millisecond
	tightCompactPause = 50 * time.Millisecond
)

// runCompactor keeps compactions within Options.Headroom until the store closes. The flusher may be
// waiting for a compaction, so this goroutine must never wait for the flusher.
func (s *Store[H]) runCompactor() {
	for {
		v, err := s.currentView()
		if err != nil {
			return
		}
		// All groups may compact at once, and go on writing.
		share := 0.5 / float64(s.opt.Groups)
		soon, _ := v.DB().Guard.CompactWithin(s.compactionLimits(nil), share) // the monitor reports a failure
		v.Release()
		pause := ampleCompactPause
		if soon {
			pause = tightCompactPause
		}
		select {
		case <-time.After(pause):
		case <-s.closing:
			return
		}
	}
}

func (s *Store[H]) compactionLimits(stop <-chan struct{}) badgerguard.Limits {
	return badgerguard.Limits{Room: s.opt.Headroom, Interrupted: s.Interrupted(stop)}
}

// CompactionBytes estimates the free disk space that the store's compactions may need for a while.
func (s *Store[H]) CompactionBytes() int64 {
	v, err := s.currentView()
	if err != nil {
		return 0
	}
	defer v.Release()
	return v.DB().Guard.CompactionBytes()
}
