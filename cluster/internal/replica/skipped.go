package replica

import (
	"math/bits"
	"sync/atomic"

	"github.com/rs/zerolog"
)

// Skipped counts the log entries that a state machine could not decode. It is safe for
// concurrent use.
//
// Members propose only valid entries, and raft verifies its checksums, so no member has made such
// an entry. It is in the log of every replica, and treating it as an error would stop all of them
// at every start. Instead they all skip it. Their states stay equal because they decode the same
// bytes by the same rules.
//
// A version that decodes more than this one must therefore not share a log with it: a change to
// the command format or to the meta group's operations needs a new version of the peer protocol.
type Skipped struct {
	Log   zerolog.Logger
	count atomic.Uint64
}

// Add counts the entry at a raft index. An attacker could send millions, so only the 1st, 2nd,
// 4th, 8th and so on are logged.
func (s *Skipped) Add(index uint64, err error) {
	if n := s.count.Add(1); bits.OnesCount64(n) == 1 {
		s.Log.Error().Err(err).Uint64("raftIndex", index).Uint64("skipped", n).
			Msg("a log entry cannot be read and is skipped by all members alike")
	}
}

// Count returns the number of skipped entries.
func (s *Skipped) Count() uint64 { return s.count.Load() }
