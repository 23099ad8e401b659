package services

import (
	"bytes"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/store"
)

// This file says which events are changes. Heartbeats are none, nor are the events of keys that are not shown.

// isChangedBy reports whether an event of v2 changes the result of q.
func (q Query) isChangedBy(e *store.Event) bool {
	shown := q.Rights.shows(e.Node.Key) && !q.Rights.unguarded(e.Node.Key)
	if e.Action.Removes() {
		return e.Node.Key == root || shown
	}
	// Some clients renew a key by writing its value again.
	same := e.Prev != nil && e.Prev.Dir == e.Node.Dir && e.Prev.Value == e.Node.Value
	return !same && shown
}

// changedByV3 returns the service in the key of an event, and whether the event changes the result of q.
func (q Query) changedByV3(e *mvccpb.Event) (name string, changed bool) {
	same := e.Type == mvccpb.PUT && e.PrevKv != nil && bytes.Equal(e.PrevKv.Value, e.Kv.Value) &&
		(e.PrevKv.Lease == 0) == (e.Kv.Lease == 0) // a lease can make a key an instance
	name, _, shown := q.splitV3(string(e.Kv.Key))
	return name, shown && !same
}
