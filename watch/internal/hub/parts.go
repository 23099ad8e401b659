package hub

// Rules tell a hub what it must know of events and filters. The methods are called concurrently
// and must not block. Index, Size and Matches may run under the hub's locks.
type Rules[E, F any] interface {
	// Index returns the index of e, which is at least 1.
	Index(e E) uint64
	// Size returns the bytes of memory that e keeps alive. It must not change.
	Size(e E) int
	// Matches reports whether a watcher with the filter f wants e.
	Matches(f *F, e E) bool
	// Access decides whether the watcher with the filter f may have its next event.
	Access(f *F) Access
	// Redact returns e as it is shown under the decision Redacted. It must not change e.
	Redact(f *F, e E) E
}

// Registry is an index of the live watchers, by the events they want. Its methods are called under
// the hub's lock. It may keep its own notes on a watcher in that watcher's filter, in fields that
// Rules and Source do not read.
type Registry[E, F any] interface {
	// Add inserts w, which is not in the registry.
	Add(w *Watcher[E, F])
	// Remove deletes w, which is in the registry.
	Remove(w *Watcher[E, F])
	// AppendMatching appends to dst, once each, the watchers for which Rules.Matches is true of e.
	AppendMatching(dst []*Watcher[E, F], e E) []*Watcher[E, F]
}

// Source is the stored history, from which watchers catch up. Every event passed to Publish must
// be readable until it is cleared.
type Source[E, F any] interface {
	// Read returns the events in q's range that match f, in the order of publication, and the index
	// at which to continue. It may stop early, even before it has found an event, but only between
	// two indexes. It must fail if q.From is cleared. An error ends the watcher, and is returned to
	// its reader.
	//
	// Read may do I/O. It is called concurrently, and never under a lock of this package.
	Read(f *F, q Query) (events []E, next uint64, err error)
}

// Query asks a Source for one page of the history.
type Query struct {
	From, To uint64 // range of indexes, inclusive

	// Events and Bytes limit the number of events, and the size of their keys and values. A page
	// may exceed them only to complete its last index. With Events at 1 it has one index at most.
	Events, Bytes int

	// InTail says that the tail has the range too, and only takes longer to search. The Source may then
	// return no events and From, and its error ends no watcher.
	InTail bool
}
