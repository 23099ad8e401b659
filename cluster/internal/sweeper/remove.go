package sweeper

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

const (
	// batchOps is the size at which a batch takes no further name.
	batchOps = 256

	// maxWork bounds store.Tree.Work for one name, and for one batch: about 250,000 deleted keys. The store
	// passes over them again when it applies the batch, while other writes wait. A name with more stays.
	maxWork = 64 << 20
)

// batch removes some names.
type batch struct {
	names []candidate
	ops   []store.Command
	work  int
}

// sweep removes those of the names that are unused.
func (s *Sweeper) sweep(ctx context.Context, names []candidate) {
	var b batch
	for i, c := range names {
		switch {
		case ctx.Err() != nil:
			return
		case c.Dir == c.Collection:
			s.survey(ctx, c)
		default:
			s.plan(&b, c)
		}
		if len(b.ops) >= batchOps || b.work >= maxWork || i == len(names)-1 {
			s.commit(ctx, b)
			b = batch{}
		}
	}
}

// plan adds the removal of a name to b, if this member's copy shows it unused. Otherwise the name's next
// event brings it back.
func (s *Sweeper) plan(b *batch, c candidate) {
	nodes, work := s.unneeded(c.Name)
	used := len(nodes) > 0 && (nodes[0].CreatedIndex <= c.used ||
		slices.ContainsFunc(nodes[1:], func(n store.Node) bool { return c.ShowsUse(n.Key.String()) }))
	switch {
	case s.isPending(c.Dir): // it has just changed
		s.add(c)
	case !used:
	case time.Since(c.expired) < lateWaiterTime && slices.ContainsFunc(nodes, func(n store.Node) bool { return !n.Dir }):
		c.changed = c.expired.Add(lateWaiterTime)
		s.add(c)
	default:
		for _, n := range slices.Backward(nodes) {
			b.ops = append(b.ops, removal(&n)...)
		}
		b.names, b.work = append(b.names, c), b.work+work
	}
}

// removal returns the operations that delete n if it is unchanged and empty. No delete is recursive, so
// whatever arrives in a name makes its batch fail.
func removal(n *store.Node) []store.Command {
	return []store.Command{{Op: store.OpCheck, Key: n.Key, PrevIndex: n.ModifiedIndex}, {Op: store.OpDelete, Key: n.Key, Dir: n.Dir}}
}

// unneeded returns a name's directory and all below it, parents first, or nil if the name must stay.
func (s *Sweeper) unneeded(name coord.Name) (nodes []store.Node, work int) {
	r, rejected := s.group.Store.Read(store.ParseKey(name.Dir), true)
	if rejected != nil || r.Tree == nil {
		return nil, 0
	}
	defer r.Tree.Close()
	if _, err := r.Tree.Select(store.Selection{Hidden: true, Progress: true}); err != nil || r.Event.Node.HasTTL {
		return nil, 0
	}
	for nodes = append(nodes, *r.Event.Node); r.Tree.Work() < maxWork && batchOps+2*len(nodes) <= store.MaxBatchOps; {
		switch e, err := r.Tree.Next(); {
		case err != nil:
			return nil, 0
		case e == nil:
			return nodes, r.Tree.Work()
		case e.Skipped:
		case name.Needs(coord.Node{Key: e.Node.Key.String(), Dir: e.Node.Dir, Expires: e.Node.HasTTL}):
			return nil, 0
		default:
			nodes = append(nodes, e.Node)
		}
	}
	return nil, 0
}

// commit applies b. After a failure its names are due again, except for one that the store has rejected.
func (s *Sweeper) commit(ctx context.Context, b batch) {
	if len(b.ops) == 0 {
		return
	}
	_, err := s.keys.Do(ctx, &store.Command{Op: store.OpBatch, Batch: b.ops, Time: time.Now().UnixMilli()}, 0)
	if err == nil {
		return
	}
	e, rejected := errors.AsType[*store.Error](err)
	for _, c := range b.names {
		if !rejected || !store.ParseKey(c.Dir).Contains(b.ops[e.Op].Key) {
			s.add(c)
		}
	}
}
