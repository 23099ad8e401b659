package cluster

import (
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// group is this member's replica of one key group.
type group struct {
	*replica.Replica
	id     int
	seed   string      // of the state that the log continues (identity.Seed)
	halt   func(error) // see Node.halt
	log    zerolog.Logger
	st     *store.Store
	unread replica.Skipped
	hub    *watch.Hub
	order  *order // hears after the hub; nil with one group

	logged   logSize
	latency  latencies
	usage    diskUsage // of the store
	proposer *proposal.Proposer
}

// publish hands what a batch of entries changed to the watchers.
// The apply goroutine calls it, and nobody else.
func (g *group) publish(frontier uint64, events []*store.Event) {
	g.hub.Publish(frontier, events...)
	if g.order != nil {
		g.order.publish(g.id, frontier, events)
	}
}

// skip tells the watchers that the replica jumped to frontier and that the
// events between are in its history, if anywhere.
func (g *group) skip(frontier uint64) {
	g.hub.Skip(frontier)
	if g.order != nil {
		g.order.skip(g.id, frontier)
	}
}
