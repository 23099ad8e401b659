package v2groups

import (
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store"
)

// Response is the result of Do, Get or Watch, with the indexes for the response headers.
type Response struct {
	Event     *store.Event   // nil for a watch and for a rejected request
	Batch     []*store.Event // the events of a store.OpBatch, in place of Event
	Tree      *store.Tree    // contents of the directory that was read, or nil; the caller closes it
	Index     uint64         // X-Etcd-Index
	RaftIndex uint64         // X-Raft-Index: the log position applied on this member
	Term      uint64         // X-Raft-Term

	History *store.RevisionPage // the result for Read.History, in place of Event
	Changes *changelist.Page    // the same for Read.Changes
}

// reject returns the result for an invalid request, which reaches neither the log nor a store.
func (k *Keyspace) reject(e *store.Error) (Response, error) {
	e.Index = k.Frontier()
	return Response{Index: e.Index}, e
}
