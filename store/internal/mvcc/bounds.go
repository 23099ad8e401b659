package mvcc

// Head is the writer's state beside the versions: a small struct that embeds [Bounds]. The engine
// publishes it atomically with the versions and gives each reader a copy. It is a type parameter
// so that neither step allocates.
type Head interface {
	comparable
	bounds() Bounds
}

// Bounds is the part of a [Head] that the engine interprets. It decides which versions are visible,
// and which may be discarded.
type Bounds struct {
	RaftIndex uint64 // log position of the last command applied
	Frontier  uint64 // highest visible index; every later event is above it

	// Invariant: the history holds exactly the events in [Oldest, Newest], and Events is their
	// number. All three are 0 before the first event. If all events have been dropped, Oldest is above
	// Newest.
	Oldest, Newest uint64
	Events         int
	Truncated      bool // events before Oldest have been dropped

	// Start is 0, or the index after the one up to which the history was last cut. The group has no
	// event in [Start, Oldest), but with several groups, readers of the root may still be there. The tree
	// does not store it. A writer that keeps the event at Base sets it to Oldest+1.
	Start uint64

	// LoadedAt is the first frontier of a store that was restored or recovered, and otherwise 0. Events
	// up to this index may be missing.
	LoadedAt uint64
}

func (b Bounds) bounds() Bounds { return b }

// HistoryStart returns the lowest index from which the history is complete.
func (b Bounds) HistoryStart() (start uint64) {
	if b.LoadedAt > 0 {
		start = b.LoadedAt + 1
	}
	switch {
	case b.Start > 0:
		return max(start, b.Start)
	case b.Truncated:
		return max(start, b.Oldest)
	}
	return start
}

// Base returns the lowest index whose versions must be kept: the index before the oldest event.
func (b Bounds) Base() uint64 {
	switch {
	case b.Start > 0:
		return b.Start - 1
	case b.Events == 0:
		return b.Frontier
	}
	return b.Oldest - 1
}
