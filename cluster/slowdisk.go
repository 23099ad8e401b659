package cluster

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
)

const (
	// slowWrite is how long a write to the raft log may take, its fsync included, before the
	// log tells. Every answer to a write waits for one on a quorum of members.
	slowWrite = time.Second
	// slowAgain is the time between two lines about a disk that stays slow.
	slowAgain = time.Minute
)

// slowDisk tells in the log when writes to the raft log take long: at once for the
// first, and then a line a minute for all that came since.
type slowDisk struct {
	log     zerolog.Logger
	latency prometheus.Observer // of every write; may be nil

	mu      sync.Mutex
	told    time.Time
	count   int // since told
	longest time.Duration
}

// wrote notes a write that ended now.
func (s *slowDisk) wrote(now time.Time, took time.Duration) {
	if s.latency != nil {
		s.latency.Observe(took.Seconds())
	}
	if took < slowWrite {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count++
	s.longest = max(s.longest, took)
	if now.Sub(s.told) < slowAgain {
		return
	}
	s.log.Warn().Int("writes", s.count).Stringer("longest", s.longest.Round(time.Millisecond)).Msg("the disk is slow: writing to the raft log takes too long")
	s.told, s.count, s.longest = now, 0, 0
}
