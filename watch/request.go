package watch

import "github.com/witan-kv/witan/store"

// Request says what a watcher wants to be told (contract §2).
type Request struct {
	Key       store.Key
	Recursive bool   // also what happens below Key, but for hidden nodes
	Hidden    bool   // with Recursive: hidden nodes, too
	Stream    bool   // every matching event until it is closed; otherwise exactly one
	From      uint64 // lowest index wanted, the waitIndex of the API; 0 = whatever comes next
	Guard     Guard  // nil = everything is allowed
}

func (r Request) scope() store.Scope {
	return store.Scope{Key: r.Key, Recursive: r.Recursive, Hidden: r.Hidden}
}

// wants reports whether e is to be shown to the watcher. It does not look at From.
func (r Request) wants(e *store.Event) bool { return r.scope().Includes(e) }
