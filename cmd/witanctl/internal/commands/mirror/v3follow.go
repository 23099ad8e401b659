package mirror

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// resume finds the leases of the copied keys in a new process. Some may have expired while none ran.
func (c *v3ends) resume(ctx context.Context) error {
	if c.leases != nil && c.leases.stopKeeper == nil {
		ids, listed, err := c.source.listLeases(ctx)
		if err != nil {
			return err
		}
		c.leases.keep(ctx)
		c.leases.lost.Store(len(ids) > 0 || !listed)
	}
	return c.poll(ctx)
}

// poll brings back the keys of leases that have ended at the destination only.
func (c *v3ends) poll(ctx context.Context) error {
	if c.leases == nil {
		return nil
	}
	if err := c.leases.err(); err != nil || !c.leases.lost.Load() {
		return err
	}
	c.safe = false
	_, err := c.repair(ctx, c.state.Index, true)
	return err
}

// watch makes one event of each revision.
func (c *v3ends) watch(ctx context.Context, after uint64, f *feed) error {
	// etcd 3.4 loses the deletes of the revision that it has compacted to, without a sign. From one
	// revision earlier it reports the compaction. make-mirror could not recover from that.
	from := after
	if c.keepExtra {
		from++
	}
	var open event
	flush := func() {
		if len(open.changes) > 0 {
			f.add(ctx, open)
			open = event{}
		}
	}
	return c.source.watch(ctx, from, c.migrate, func(r *pb.WatchResponse) error {
		for _, e := range r.Events {
			if revision := uint64(e.Kv.ModRevision); revision != open.index {
				flush()
				open.index = revision
				c.newest.Store(revision)
			}
			change, err := c.changeOf(e)
			if err != nil {
				return fmt.Errorf("revision %d: %w", open.index, err)
			}
			if !c.isStateKey(change.key) {
				open.changes = append(open.changes, change)
			}
		}
		if len(r.Events) == 0 {
			f.reached.Store(uint64(r.Header.GetRevision()))
		} else if !r.Fragment {
			flush()
		}
		return nil
	})
}

func (c *v3ends) changeOf(e *mvccpb.Event) (change, error) {
	n, err := c.newNode(c.source, e.Kv)
	if err != nil {
		return change{}, err
	}
	converted := change{key: n.key, prevUnknown: e.PrevKv == nil && e.Kv.Version != 1}
	if e.Type != mvccpb.Event_DELETE {
		converted.node = n
	}
	if e.PrevKv != nil {
		converted.prev, err = c.newNode(c.source, e.PrevKv)
	}
	return converted, err
}

// apply saves the state after each transaction. As that has no key twice, writing
// it again after a crash shows no old value, and no part of a revision.
func (c *v3ends) apply(ctx context.Context, events []event) error {
	groups := make([]operations, len(events))
	for i, e := range events {
		groups[i] = c.operations(e.changes)
	}
	for done := 0; done < len(groups); {
		n := joinable(groups[done:])
		if err := c.commit(ctx, groups[done:done+n]); err != nil {
			return err
		}
		done += n
		if err := c.saveState(ctx, events[done-1].index); err != nil {
			return err
		}
	}
	return nil
}
