package sweeper

import (
	"cmp"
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

// sweep leaves the first keep names that are idle, and removes the other idle ones from the end. The events of
// a removal drop its candidates, so after an error the next sweep tries them again.
func (s *Sweeper) sweep(ctx context.Context, names []candidate, keep int) (failure error) {
	for ; keep > 0; names = names[1:] {
		if len(names) <= keep || ctx.Err() != nil {
			return ctx.Err()
		}
		if ops, _ := s.plan(names[0]); ops != nil {
			keep--
		}
	}
	for len(names) > 0 && ctx.Err() == nil {
		var batch []store.Command
		for total := 0; len(names) > 0 && len(batch) < batchOps && total < maxWork; names = names[:len(names)-1] {
			ops, work := s.plan(names[len(names)-1])
			batch, total = append(batch, ops...), total+work
		}
		if err := s.commit(ctx, batch); isRejection(err) {
			failure = err
		} else if err != nil {
			return err
		}
	}
	return cmp.Or(failure, ctx.Err())
}

// isRejection reports whether a batch has failed because one of its names has changed. Other batches can succeed.
func isRejection(err error) bool {
	_, rejected := errors.AsType[*store.Error](err)
	return rejected
}

// plan returns the removal of a name, if this member's copy shows it idle. Otherwise it forgets the candidate.
func (s *Sweeper) plan(c candidate) (ops []store.Command, work int) {
	nodes, work := s.unneeded(c.Name)
	used := len(nodes) > 0 && (nodes[0].CreatedIndex <= c.used ||
		slices.ContainsFunc(nodes[1:], func(n store.Node) bool { return c.ShowsUse(n.Key.String()) }))
	if !used || !s.isUnchanged(c) {
		s.forget(c)
		return nil, 0
	}
	for _, n := range slices.Backward(nodes) {
		ops = append(ops, removal(&n)...)
	}
	return ops, work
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
		case name.Needs(coord.Node{Key: e.Node.Key.String(), Dir: e.Node.Dir, Expires: e.Node.HasTTL}),
			e.Large > 0, !e.Node.Dir && !coord.IsOwnValue(e.Node.Key.String(), e.Node.Value):
			return nil, 0
		default:
			nodes = append(nodes, e.Node)
		}
	}
	return nil, 0
}

func (s *Sweeper) commit(ctx context.Context, batch []store.Command) (err error) {
	if len(batch) > 0 {
		_, err = s.keys.Do(ctx, &store.Command{Op: store.OpBatch, Batch: batch, Time: time.Now().UnixMilli()}, 0)
	}
	return err
}
