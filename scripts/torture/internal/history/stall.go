package history

import "time"

// Stall is a time in which the machine did not run the tester or a member. The product is not to blame for it.
type Stall struct{ Begin, End time.Duration }

// Stalls do not overlap.
type Stalls []Stall

// Within returns how much of the time between from and to was stalled.
func (s Stalls) Within(from, to time.Duration) (sum time.Duration) {
	for _, stall := range s {
		sum += max(0, min(stall.End, to)-max(stall.Begin, from))
	}
	return sum
}
