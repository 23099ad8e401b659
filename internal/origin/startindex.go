package origin

import (
	"time"

	"github.com/rs/zerolog"
)

// This file chooses the number at which a restored or recovered cluster begins: its first index,
// its first revision, and the version of its users that ends all earlier tokens.
//
// The number must be above all that clients have seen, and the data does not tell what that is: the old
// cluster went on after the backup, or another backup was restored in between. Only time orders all such
// clusters. So each begins at a number that rises with the clock, faster than a cluster counts.

// Gap is the distance from the numbers in the data if the clock is of no use.
const Gap = 1_000_000_000

// scale turns times into numbers. A clock that gives a number outside (lowest, limit) is taken to be wrong.
type scale struct {
	epoch         time.Time // the time of lowest
	step          time.Duration
	lowest, limit uint64
}

var (
	// short has 14 digits, which is all that Lua writes. It counts 25,000 a second, from 2025 to 2139.
	short = scale{time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC), 40 * time.Microsecond, 1e13, 1e14}
	// long is for data that is beyond short, as after a restore by 0.4.0. It is the Unix time in
	// microseconds from 2001 to 2183, and leaves room below 2^53, up to which JavaScript is exact.
	long = scale{time.UnixMicro(1e15), time.Microsecond, 1e15, 3 << 51}
)

// scaleOf returns the scale on which a cluster continues after a number.
func scaleOf(number uint64) scale {
	if number < short.limit {
		return short
	}
	return long
}

func (s scale) at(now time.Time) uint64 { return s.lowest + uint64(max(now.Sub(s.epoch), 0)/s.step) }

func (s scale) has(number uint64) bool { return s.lowest < number && number < s.limit-Gap }

// FromClock reports whether a number is of a cluster that began at the time of a clock.
func FromClock(number uint64) bool { return scaleOf(number).has(number) }

// OfPredecessor reports whether number came from a clock before now, while the cluster's own number is below
// that clock's scale. Only an earlier cluster can have given it out.
func OfPredecessor(number, own uint64, now time.Time) bool {
	s := scaleOf(number)
	return own <= s.lowest && s.has(number) && number <= s.at(now)
}

// ClockServes reports whether a cluster whose numbers reach up to highest can begin at now.
func ClockServes(now time.Time, highest uint64) bool {
	s := scaleOf(highest)
	return s.has(s.at(now)) && s.at(now) > highest
}

// First returns the first number of a cluster whose data has numbers up to highest. It is above highest,
// unless that is beyond any clock. It warns if it cannot use the clock.
func First(now time.Time, highest uint64, log zerolog.Logger) uint64 {
	if ClockServes(now, highest) {
		return scaleOf(highest).at(now)
	}
	log.Warn().Time("clock", now).Uint64("highest", highest).
		Msg("the clock cannot number the new cluster; its indexes and revisions may repeat those of an earlier restore or recovery")
	return min(highest+Gap, long.limit)
}
