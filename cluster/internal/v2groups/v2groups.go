// Package v2groups joins a member's key groups into one tree with one order of indexes (docs/internals/design.md §3).
//
// A [Group] is a raftgroup.Group with a tree as its store, and its watchers. A [Keyspace] routes keys to
// groups. With several groups it also merges their events and maintains the closed index, at which
// reads and watches of the root work.
package v2groups

import (
	"context"
	"sync/atomic"

	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Keyspace is the set of key groups on one member. The zero value has none. Call AddGroup for each
// group and then MergeGroups, before any replica starts. After that it is safe for concurrent use.
type Keyspace struct {
	Groups []*Group // by ID; read-only
	Disk   Disk     // Do needs it
	// ClusterVersion says which commands may be proposed.
	ClusterVersion func() int
	// WatchReader is for store.Tree.WatchWith. It may be nil.
	WatchReader func(context.Context) (_ context.Context, stop func())

	merger      *merger       // nil with one group
	nextInOrder atomic.Uint64 // round-robin counter for in-order keys of the root
}

// AddGroup adds the group with the next ID. tailBytes limits the events that are kept in memory for
// its watchers.
func (k *Keyspace) AddGroup(c raftgroup.Config, st *store.Store, tailBytes int) *Group {
	g := k.newGroup(c, st, tailBytes)
	k.Groups = append(k.Groups, g)
	return g
}

// MergeGroups completes the setup. tailBytes limits the events that are kept in memory for watchers
// of the root.
func (k *Keyspace) MergeGroups(tailBytes int) {
	if len(k.Groups) == 1 {
		return
	}
	k.merger = newMerger(k.Groups, tailBytes)
	for _, g := range k.Groups {
		g.merger = k.merger
	}
}

// RunMerger merges the events of the groups until ctx ends. Their replicas must have started. With one
// group it returns at once.
func (k *Keyspace) RunMerger(ctx context.Context) {
	if k.merger != nil {
		k.merger.run(ctx)
	}
}

// Sharded reports whether there is more than one group.
func (k *Keyspace) Sharded() bool { return k.merger != nil }

// Stores returns the stores of all groups.
func (k *Keyspace) Stores() []*store.Store {
	stores := make([]*store.Store, len(k.Groups))
	for i, g := range k.Groups {
		stores[i] = g.Store
	}
	return stores
}

// Replicas returns the replicas of all groups.
func (k *Keyspace) Replicas() []*replica.Replica {
	replicas := make([]*replica.Replica, len(k.Groups))
	for i, g := range k.Groups {
		replicas[i] = g.Replica
	}
	return replicas
}

// Hubs returns the watch hubs of all groups, and that of the root if there are several groups.
func (k *Keyspace) Hubs() []*watch.Hub {
	var hubs []*watch.Hub
	for _, g := range k.Groups {
		hubs = append(hubs, g.Hub)
	}
	if k.merger != nil {
		hubs = append(hubs, k.merger.hub)
	}
	return hubs
}

// EndDeniedWatches ends the watches whose clients have lost their permission.
func (k *Keyspace) EndDeniedWatches() {
	for _, hub := range k.Hubs() {
		hub.EndDenied()
	}
}

// Watch registers a watcher with the hub that has the events of req.Key. The response has the index
// to report to the client, even with an error. Every matching event above that index is delivered.
func (k *Keyspace) Watch(req watch.Request) (*watch.Watcher, Response, error) {
	if rejected := req.Key.CheckLength(); rejected != nil {
		r, err := k.reject(rejected)
		return nil, r, err
	}
	g := k.Route(req.Key)
	hub, index := g.Hub, g.Store.Frontier()
	if req.Key.IsRoot() && k.merger != nil {
		hub, index = k.merger.hub, k.Frontier()
	}
	fromNow := req.From == 0
	if fromNow {
		// Start from the store's index. The hub may be slightly behind, and would deliver a change
		// that the client has already read.
		req.From = index + 1
	}
	w, err := hub.Watch(req)
	if err != nil {
		return nil, Response{Index: hub.Last()}, err
	}
	if k.merger != nil {
		k.merger.wake()
	}
	if !fromNow {
		index = max(index, w.Index())
	}
	_, raftIndex := g.Store.Position()
	return w, Response{Index: index, RaftIndex: raftIndex, Term: g.Term()}, nil
}
