package budget

import (
	"context"
	"math"
	"time"
)

// Slow downloads can fill the part of the budget that reads may use, and keep their line waiting for minutes. So a read
// with a small response waits in a line of its own, for a reserve. The reserve is a second Budget that does not count
// against the first, so small reads take nothing from large reads or from uploads.
//
// What counts is the size of the response, and not that of the reservation: a list needs several times its size while
// it is built, and a stream of any length needs only a buffer. Most reads do not know that size in advance. They count
// as small until a TakeFor shows otherwise, and then give up the reserve and move to the other line. So no large
// response is ever sent from the reserve, provided that a read never begins its response there before it is complete.

const (
	// SmallResponse is the size in bytes up to which a response does not wait for larger ones.
	SmallResponse = 256 << 10

	// Unbounded is the size of a response that must never count as small.
	Unbounded = math.MaxInt

	// maxSmallMemory is how much a read may reserve to build a small response. A list of tiny keys comes close to it.
	maxSmallMemory = 16 * SmallResponse

	// reserveDivisor makes the reserve a fraction of the budget.
	reserveDivisor = 8
)

// InReserve reports whether the share's memory is from the reserve. The read must then build its whole response,
// and report its size to TakeFor, before it sends anything.
func (s *Share) InReserve() bool { return s.inReserve }

// pool returns the budget that counts the share.
func (s *Share) pool() *Budget {
	if s.inReserve {
		return s.budget.reserve
	}
	return s.budget
}

// leaveReserve makes an empty share count in the main budget again, unless its read is still running.
func (s *Share) leaveReserve() {
	if s.held == 0 && s.level == 0 {
		s.inReserve = false
	}
}

// waitAsSmall waits in the line of small reads until size bytes are set aside, and reports whether they are.
func (s *Share) waitAsSmall(ctx context.Context, size int64) bool {
	reserve := s.budget.reserve
	return reserve.reads.Wait(ctx, func(still time.Duration) bool {
		// The reserve alone would be slow for a crowd of small reads.
		if s.budget.reads.Len() == 0 && s.admit(size, still) {
			return true
		}
		// The last quarter is for admitted reads that turn out to need more.
		if !reserve.take(size, 0, reserve.limit-reserve.limit/4) {
			return false
		}
		s.inReserve = true
		s.setAside = size
		s.level = admittedRead
		return true
	})
}
