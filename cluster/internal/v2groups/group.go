package v2groups

import (
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Group is this member's replica of one key group. It is safe for concurrent use. Callers must not
// change its fields.
type Group struct {
	*raftgroup.Group
	ID       int
	Store    *store.Store
	Hub      *watch.Hub
	Proposer proposal.Client[store.Command, store.Result]

	Unapplied Unapplied

	merger  *merger // nil with one group
	observe func([]*store.Event)
}

// Observe has the apply goroutine pass all events to f, which must not block. Call it before the replica starts.
func (g *Group) Observe(f func([]*store.Event)) { g.observe = f }

func (k *Keyspace) newGroup(c raftgroup.Config, st *store.Store, tailBytes int) *Group {
	g := &Group{ID: len(k.Groups), Store: st, Hub: watch.NewHub(st, st.Frontier(), tailBytes)}
	g.Group, g.Proposer = raftgroup.New(c, raftgroup.Machine[store.Command, store.Result]{
		Store:     tree{st},
		Codec:     codec{},
		Renewals:  renewals{},
		Apply:     st.ApplyEntry,
		Publish:   g.publish,
		Restored:  g.skip,
		Droppable: k.closeIndex,

		LimitHistory: st.LimitHistory,
	})
	return g
}

// tree is a store.Store as a raftgroup.Store.
type tree struct{ *store.Store }

func (t tree) Snapshot() (raftgroup.Snapshot, error) {
	snap, err := t.Store.Snapshot()
	if err != nil {
		return nil, err
	}
	return snap, nil
}

// publish passes the events of applied commands to the watchers. Only the apply goroutine calls it.
func (g *Group) publish(results []store.Result) {
	var events []*store.Event
	forgot := false
	for i := range results {
		r := &results[i]
		if r.Event != nil && !r.Repeat {
			events = append(events, r.Event)
		}
		if !r.Repeat {
			events = append(events, r.Batch...)
		}
		events = append(events, r.Expired...)
		forgot = forgot || r.Forgot
	}
	frontier := g.Store.Frontier()
	g.Hub.Publish(frontier, events...)
	if g.observe != nil {
		g.observe(events)
	}
	if g.merger != nil {
		g.merger.publish(g.ID, frontier, events)
	}
	if forgot {
		g.finishForget()
	}
}

// skip moves the watchers to the frontier after a snapshot was installed. They read the events in
// between from the snapshot's history, or are ended if it does not reach back far enough.
func (g *Group) skip() {
	frontier := g.Store.Frontier()
	g.Hub.Skip(frontier)
	if g.merger != nil {
		g.merger.skip(g.ID, frontier)
	}
}
