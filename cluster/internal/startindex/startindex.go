// Package startindex chooses the number at which a restored or recovered cluster begins: its first index,
// its first revision, and the version of its users that ends all earlier tokens.
//
// The number must be above all that clients have seen, and the data does not tell what that is: the old
// cluster went on after the backup, or another backup was restored in between. Only time orders all such
// clusters. So each begins at the Unix time in microseconds, which rises faster than a cluster counts.
package startindex

import (
	"time"

	"github.com/rs/zerolog"
)

const (
	// Gap is the distance from the numbers in the data if the clock is of no use.
	Gap = 1_000_000_000

	// The times that are believed, from 2001 to 2183. The latest leaves room below 2^53, up to which
	// every reader of JSON is exact.
	earliest, latest = 1_000_000_000_000_000, 3 << 51
)

// FromClock reports whether a number is of a cluster that began at the time of a clock.
func FromClock(number uint64) bool { return earliest <= number && number < latest-Gap }

// ClockServes reports whether a cluster whose numbers reach up to highest can begin at now.
func ClockServes(now time.Time, highest uint64) bool {
	micros := uint64(max(now.UnixMicro(), 0))
	return FromClock(micros) && micros > highest
}

// First returns the first number of a cluster whose data has numbers up to highest. It is above highest,
// unless that is beyond any clock. It warns if it cannot use the clock.
func First(now time.Time, highest uint64, log zerolog.Logger) uint64 {
	if ClockServes(now, highest) {
		return uint64(now.UnixMicro())
	}
	log.Warn().Time("clock", now).Uint64("highest", highest).
		Msg("the clock cannot number the new cluster; its indexes and revisions may repeat those of an earlier restore or recovery")
	return min(highest+Gap, latest)
}
