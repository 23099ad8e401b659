package loglimit

import (
	"sync"
	"time"
)

// Slow picks the slow requests that deserve a line: the first after a minute without a line, and any that took
// twice as long as the last one logged. All requests of an overloaded member are slow, and their cause is likely
// the slowest. The zero value is ready, and safe for concurrent use.
type Slow struct {
	mu      sync.Mutex
	logged  time.Time
	took    time.Duration
	omitted uint
}

// Add counts a slow request. If log is set, omitted is the number of those without a line since the last line.
func (s *Slow) Add(took time.Duration) (omitted uint, log bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.logged) < period && took < 2*s.took {
		s.omitted++
		return 0, false
	}
	omitted = s.omitted
	s.logged, s.took, s.omitted = time.Now(), took, 0
	return omitted, true
}
