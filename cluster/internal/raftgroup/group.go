// Package raftgroup runs one state machine on disk under raft, whatever its commands mean.
//
// [New] joins a [Machine] to a replica. The [Group] applies the log to it, advances its clock, keeps
// its log short, and checks its lineage. [Reclaim] frees disk space in all groups of a member.
package raftgroup

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	sm "github.com/lni/dragonboat/v4/statemachine"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/groupclock"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/store/envelope"
)

// Config holds the settings of one group. All fields but Lineage are required, unless they say otherwise.
type Config struct {
	Replica *replica.Replica
	Auth    proposal.Auth
	// LongAdvances reports whether the cluster's version lets the group clock rest.
	LongAdvances func() bool
	// MergedRenewals reports whether it lets the leader merge the members' renewals.
	MergedRenewals func() bool

	BootCount uint64 // number of times this member has started
	Lineage   string // names the state that the raft log continues; "" for an empty store
	LogBytes  uint64 // limit for the raft log; see LogBytes
	// LogEntries is the number of entries between two cuts of the raft log. 0 means no limit.
	LogEntries uint64
	// DroppableLog returns the highest raft index up to limit that no follower needs. It may be nil.
	DroppableLog func(limit uint64) uint64
	// Installing is called when the store begins to read a snapshot. progress gets a copy of the bytes. It may be nil.
	Installing func() (progress io.Writer, end func(complete bool))
	// HistoryBytes is the limit for Machine.LimitHistory; see HistoryBytes. 0 means none.
	HistoryBytes int64
	// ExcessBytes returns by how much the stores of the member exceed StoresBytes. It is needed with HistoryBytes.
	ExcessBytes func() int64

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

// Group is this member's replica of one group of any kind. It is safe for concurrent use. Callers
// must not change its fields.
type Group struct {
	*replica.Replica
	Store Store
	Clock *groupclock.Clock
	// NewStateMachine starts the replica.
	NewStateMachine sm.CreateOnDiskStateMachineFunc
	// Hashes is empty until then.
	Hashes Hashes

	proposer  proposer
	droppable func(context.Context) uint64
	lineage   string
	logSize   *logSize
	history   history
	halt      func(error) error
	latency   Latency
	log       zerolog.Logger
	observer  atomic.Pointer[Observer]

	droppableLog func(uint64) uint64
	installing   func() (io.Writer, func(bool))
	streaming    atomic.Bool                      // a snapshot is being written for a follower; Dragonboat does that for one at a time
	prepared     atomic.Pointer[preparedSnapshot] // the latest of those
}

// proposer is a proposal.Proposer of any kind.
type proposer interface {
	Tick(ctx context.Context, floor uint64) error
	Submit(envelope.Envelope) error
	Receive(member uint64, post []byte, check func(entry []byte) error) error
}

// New returns the group of a machine whose replica has not started, and the proposer for its commands.
func New[C, R any](c Config, m Machine[C, R]) (*Group, *proposal.Proposer[C, R]) {
	clock := groupclock.New(c.Replica, m.Store, c.LongAdvances)
	p := proposal.New(proposal.Config[C, R]{
		Replica: c.Replica, Codec: m.Codec, Renewals: m.Renewals, Store: m.Store, Clock: clock,
		MayMerge: c.MergedRenewals, Auth: c.Auth, BootCount: c.BootCount, Latency: c.Latency.Proposal,
	})
	g := &Group{
		Replica:   c.Replica,
		Store:     m.Store,
		Clock:     clock,
		proposer:  p,
		droppable: m.Droppable,
		lineage:   c.Lineage,
		logSize:   newLogSize(c.LogBytes, c.LogEntries, m.Store.Applied()),
		history:   newHistory(c.HistoryBytes, c.ExcessBytes, m.LimitHistory),
		halt:      c.Halt,
		latency:   c.Latency,
		log:       c.Log,

		droppableLog: c.DroppableLog,
		installing:   c.Installing,
	}
	g.NewStateMachine = func(_, _ uint64) sm.IOnDiskStateMachine {
		return &stateMachine[C, R]{g: g, machine: m, proposer: p}
	}
	return g, p
}

// Barrier commits an entry that changes no data, and waits until this replica has applied it.
func (g *Group) Barrier(ctx context.Context) error { return g.proposer.Tick(ctx, 0) }

// Receive is proposal.Proposer.Receive. The replica must have started.
func (g *Group) Receive(member uint64, post []byte, check func(entry []byte) error) error {
	return g.proposer.Receive(member, post, check)
}

// Run does the group's background work until ctx ends. The replica must have started. The group
// clock measures time with now.
func (g *Group) Run(ctx context.Context, now func() time.Time) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { g.Clock.Run(ctx, g.proposer.Submit, now) })
	wg.Go(func() { g.runCompaction(ctx) })
	select {
	case <-g.Store.Failed(): // in its background work
		_ = g.halt(g.Store.Err())
	case <-ctx.Done():
	}
}
