package watch

import (
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// Request selects the events of a watcher (docs/internals/v2-contract.md §2).
type Request struct {
	Key       store.Key
	Recursive bool   // also events below Key, except those of hidden nodes
	Hidden    bool   // with Recursive: hidden nodes, too
	Stream    bool   // every matching event until it is closed; otherwise those of one index
	Own       bool   // the member's own, and so left out of the counts of watchers
	From      uint64 // the lowest index, the API's waitIndex; 0 means future events only
	Guard     Guard  // nil = everything is allowed
}

func (r Request) filter() filter {
	return filter{scope: store.Scope{Key: r.Key, Recursive: r.Recursive, Hidden: r.Hidden}, guard: r.Guard}
}

// Guard authorizes a watcher. It is asked before every event, so a revoked permission takes effect
// at once. Check is called concurrently, possibly under the reader's locks, and must not block.
type Guard interface {
	Check(store.Scope) Access
}

// Access is the decision of a Guard.
type Access uint8

// The decisions.
const (
	Denied       = Access(hub.Denied)    // the watcher ends
	Allowed      = Access(hub.Allowed)   // events are shown as they are
	AllowedBelow = Access(hub.Redacted)  // the same, but values at the watched key itself are left out
	Undecided    = Access(hub.Undecided) // events are held back, and the guard is asked again
)
