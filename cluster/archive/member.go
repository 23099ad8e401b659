package archive

import (
	"context"
	"io"
	"time"
)

// Member is what a Writer needs of the running member.
type Member interface {
	// Chain returns the member's name, cluster and founding.
	Chain() Chain
	// CatchUp returns when the member has applied all that was committed before the call. It needs a quorum.
	CatchUp(ctx context.Context) error
	// Follow passes all changes from now on to tap. Only one Feed may be open.
	Follow(tap *Tap) Feed

	// WallClock reads the member's clock.
	WallClock() time.Time
	// PeerClocks reads the clocks of the other members that respond before ctx ends.
	PeerClocks(ctx context.Context) []ClockReading
}

// Feed connects a member's stores to a Tap.
type Feed interface {
	// Sync tells the Tap of changes in the meta group that it has not heard of yet. It returns the member's progress:
	// a number that every record raises, and that is equal on members with equal data.
	Sync() (progress uint64)
	// Pin returns a snapshot of each store. The caller must close them.
	Pin() (BaseHeader, []Snapshot, error)
	Close()
}

// Snapshot is a whole store at one raft index. See store.Snapshot.
type Snapshot interface {
	WriteTo(w io.Writer, stop <-chan struct{}) error
	Close()
}
