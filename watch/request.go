package watch

import "github.com/witan-kv/witan/store"

// Request selects the events of a watcher (docs/internals/v2-contract.md §2).
type Request struct {
	Key       store.Key
	Recursive bool   // also events below Key, except those of hidden nodes
	Hidden    bool   // with Recursive: hidden nodes, too
	Stream    bool   // every matching event until it is closed; otherwise exactly one
	From      uint64 // the lowest index, the API's waitIndex; 0 means future events only
	Guard     Guard  // nil = everything is allowed
}

func (r Request) scope() store.Scope {
	return store.Scope{Key: r.Key, Recursive: r.Recursive, Hidden: r.Hidden}
}

// wants reports whether e matches the request, ignoring From.
func (r Request) wants(e *store.Event) bool { return r.scope().Includes(e) }
