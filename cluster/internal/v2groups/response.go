package v2groups

import (
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store"
)

// Response is cluster.Answer, which explains the fields.
type Response struct {
	Event                  *store.Event
	Batch                  []*store.Event
	Tree                   *store.Tree
	Index, RaftIndex, Term uint64
	History                *store.RevisionPage
	Changes                *changelist.Page
}

// reject returns the result for an invalid request, which reaches neither the log nor a store.
func (k *Keyspace) reject(e *store.Error) (Response, error) {
	e.Index = k.Frontier()
	return Response{Index: e.Index}, e
}
