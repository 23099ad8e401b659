package cluster

import (
	"sync"
	"time"

	"github.com/lni/dragonboat/v4/client"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Shard numbers are Dragonboat's names for groups. They are part of the data
// on disk.
const (
	metaShard     = 1
	firstKeyShard = 2
)

func keyShard(group int) uint64 { return firstKeyShard + uint64(group) }

// raftGroup is this member's handle on one replica: how to propose and read.
type raftGroup struct {
	shard   uint64
	timeout time.Duration // of a whole request
	tick    time.Duration // of Dragonboat
	lead    *leadership
	nh      *nodeHost // set when the replica has started
	session *client.Session
	stopped <-chan struct{}
}

// of returns the handle on another group with the same settings.
func (g raftGroup) of(shard uint64) raftGroup {
	g.shard, g.lead = shard, newLeadership()
	return g
}

// attempt is how long one try of a request may take that would have d if ticks were short.
// Dragonboat counts time-outs in whole ticks, which are as long as the heartbeat interval says,
// and refuses less than one.
func (g *raftGroup) attempt(d time.Duration) time.Duration { return max(d, attemptTicks*g.tick) }

const attemptTicks = 4

// group is this member's replica of one key group.
type group struct {
	raftGroup
	id     int
	self   uint64      // this member
	boot   uint64      // how often this member was started; orders its processes (store.Command.Boot)
	seed   string      // of the state that the log continues (identity.Seed)
	halt   func(error) // see Node.halt
	log    zerolog.Logger
	st     *store.Store
	unread unread
	hub    *watch.Hub
	order  *order // hears after the hub; nil with one group

	logged  logSize
	latency latencies
	usage   diskUsage // of the store

	// slots bounds the proposals outstanding: Dragonboat refuses more than
	// 2,048 between two steps (engine §2.3).
	slots chan struct{}

	large large // proposals that others would wait for

	mu      sync.Mutex
	next    uint64               // number of the next proposal
	oldest  uint64               // Invariant: no proposal below it is pending
	pending map[uint64]*proposal // by number
	failed  uint64               // proposals that ended without a result

	inFlight int           // batches on their way
	round    time.Duration // that the last one took
	queue    []*batch      // that wait for their turn
	open     *batch        // the newest one, while it takes in commands
	scratch  []byte
}

const maxOutstanding = 1024

func (g *group) leading() (term uint64, ok bool) {
	leader, term, _ := g.lead.now()
	return term, leader == g.self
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
