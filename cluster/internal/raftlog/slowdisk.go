package raftlog

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
)

const (
	// slowWrite is the duration, including the fsync, from which a write is logged as slow. Every
	// client write waits for such a write on a quorum of members.
	slowWrite = time.Second
	// slowWarningInterval is the minimum time between two warnings.
	slowWarningInterval = time.Minute
)

// slowDisk warns about slow writes to the raft log: at once for the first, and then with one
// summary per minute.
type slowDisk struct {
	log     zerolog.Logger
	latency prometheus.Observer // of every write; may be nil

	mu      sync.Mutex
	ended   time.Time // the latest write
	took    time.Duration
	warned  time.Time
	count   int // since warned
	longest time.Duration
}

// LastSync returns when the latest write to the raft log has ended, and how long it took.
func (h *Host) LastSync() (ended time.Time, took time.Duration) {
	h.writes.mu.Lock()
	defer h.writes.mu.Unlock()
	return h.writes.ended, h.writes.took
}

// observe records a write that ended at now.
func (s *slowDisk) observe(now time.Time, took time.Duration) {
	if s.latency != nil {
		s.latency.Observe(took.Seconds())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended, s.took = now, took; took < slowWrite {
		return
	}
	s.count++
	s.longest = max(s.longest, took)
	if now.Sub(s.warned) < slowWarningInterval {
		return
	}
	s.log.Warn().Int("writes", s.count).Stringer("longest", s.longest.Round(time.Millisecond)).Msg("the disk is slow: writing to the raft log takes too long")
	s.warned, s.count, s.longest = now, 0, 0
}
