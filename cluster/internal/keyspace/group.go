package keyspace

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// GroupConfig holds the parts and settings of one key group. All fields but Lineage are required.
type GroupConfig struct {
	Replica *replica.Replica
	Store   *store.Store // the caller closes it, after raft has stopped

	BootCount uint64 // number of times this member has started
	Lineage   string // names the state that the raft log continues; "" for an empty store
	TailBytes int    // limit for the events kept in memory for watchers
	LogBytes  uint64 // limit for the raft log; see LogBytes

	// Halt is called when the store fails. On a running member it does not return. Otherwise it
	// returns the error to pass on to Dragonboat.
	Halt    func(error) error
	Latency Latency
	Log     zerolog.Logger
}

// Latency receives durations in seconds.
type Latency struct {
	Proposal prometheus.Observer // from the creation of a log entry to its result
	Apply    prometheus.Observer // one call of the state machine's Update
	Snapshot prometheus.Observer // flushing the store for a raft snapshot
}

// Group is this member's replica of one key group. It is safe for concurrent use. Callers must not
// change its fields.
type Group struct {
	*replica.Replica
	ID       int
	Store    *store.Store
	Hub      *watch.Hub
	Proposer *proposal.Proposer

	merger  *merger // nil with one group
	lineage string
	logSize logSize
	halt    func(error) error
	latency Latency
	log     zerolog.Logger
}

func newGroup(id int, c GroupConfig) *Group {
	log := c.Log.With().Int("group", id).Logger()
	return &Group{
		Replica:  c.Replica,
		ID:       id,
		Store:    c.Store,
		Hub:      watch.NewHub(c.Store, c.Store.Frontier(), c.TailBytes),
		Proposer: proposal.New(c.Replica, c.Store, c.BootCount, c.Latency.Proposal),
		lineage:  c.Lineage,
		logSize:  newLogSize(c.LogBytes),
		halt:     c.Halt,
		latency:  c.Latency,
		log:      log,
	}
}

// publish passes applied events to the watchers. Only the apply goroutine calls it.
func (g *Group) publish(frontier uint64, events []*store.Event) {
	g.Hub.Publish(frontier, events...)
	if g.merger != nil {
		g.merger.publish(g.ID, frontier, events)
	}
}

// skip moves the watchers to frontier after a snapshot was installed. They read the events in
// between from the history, as far as it has them.
func (g *Group) skip(frontier uint64) {
	g.Hub.Skip(frontier)
	if g.merger != nil {
		g.merger.skip(g.ID, frontier)
	}
}

// haltOnStoreFailure halts the member if the store's background work fails before ctx ends.
func (g *Group) haltOnStoreFailure(ctx context.Context) {
	select {
	case <-g.Store.Failed():
		_ = g.halt(g.Store.Err())
	case <-ctx.Done():
	}
}
