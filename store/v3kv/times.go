package v3kv

import (
	"context"
	"time"
)

// Times relates revisions to the times at which they were proposed.
type Times interface {
	// RevisionAt reads a time as timefmt.Parse does in UTC, and returns it with the revision that was current then.
	// It needs a quorum. A time outside of the history is a *timeindex.RangeError.
	RevisionAt(_ context.Context, text string) (revision int64, at time.Time, _ error)
	// TimeOf returns the time of a revision, or the zero time if this member's history lacks it.
	TimeOf(revision int64) (time.Time, error)
}
