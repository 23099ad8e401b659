// Package keyspace joins a member's key groups into one tree with one order of indexes (docs/internals/design.md §3).
//
// A [Group] is a raftgroup.Group with a tree as its store, and its watchers. A [Keyspace] routes keys to
// groups. With several groups it also merges their events and maintains the closed index, at which
// reads and watches of the root work.
package keyspace

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Keyspace is the set of key groups on one member. The zero value has none. Call AddGroup for each
// group and then MergeGroups, before any replica starts. After that it is safe for concurrent use.
type Keyspace struct {
	Groups []*Group // by ID; read-only

	merger      *merger       // nil with one group
	nextInOrder atomic.Uint64 // round-robin counter for in-order keys of the root
}

// AddGroup adds the group with the next ID.
func (k *Keyspace) AddGroup(c GroupConfig) {
	k.Groups = append(k.Groups, k.newGroup(len(k.Groups), c))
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

// Run does the background work of all groups until ctx ends. Their replicas must have started.
// The group clocks measure time with now.
func (k *Keyspace) Run(ctx context.Context, now func() time.Time) {
	var wg sync.WaitGroup
	for _, g := range k.Groups {
		wg.Go(func() { g.Run(ctx, now) })
	}
	if k.merger != nil {
		k.merger.run(ctx)
	}
	wg.Wait()
}

// Reclaim is raftgroup.Reclaim for the key groups.
func (k *Keyspace) Reclaim(ctx context.Context, disk raftgroup.Disk, log zerolog.Logger) {
	groups := make([]*raftgroup.Group, len(k.Groups))
	for i, g := range k.Groups {
		groups[i] = g.Group
	}
	raftgroup.Reclaim(ctx, func() []*raftgroup.Group { return groups }, disk, log)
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

// Watch registers a watcher with the hub that has the events of req.Key. It also returns the index
// to report to the client, even with an error. Every matching event above that index is delivered.
func (k *Keyspace) Watch(req watch.Request) (*watch.Watcher, uint64, error) {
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
		return nil, hub.Last(), err
	}
	if k.merger != nil {
		k.merger.wake()
	}
	if !fromNow {
		index = max(index, w.Index())
	}
	return w, index, nil
}
