package replicated

import "time"

// releaseInterval is short because a scan or a compaction maps hundreds of megabytes a second.
const releaseInterval = 25 * time.Millisecond

// releasePages keeps the files of a scratch store out of the resident memory, until the store is closed.
func (s *Store[H]) releasePages() {
	for {
		select {
		case <-time.After(releaseInterval):
		case <-s.closing:
			return
		}
		if db, release, err := s.Engine.Hold(); err == nil {
			db.Guard.ReleasePages()
			release()
		}
	}
}
