package mirror

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// operationBytes is about what an operation takes in memory besides its key and value.
const operationBytes = 200

// revision is one transaction of the source, as operations for the destination.
type revision struct {
	number uint64
	ops    operations
}

func (r revision) position() uint64 { return r.number }

func (r revision) size() int { return r.ops.bytes() + operationBytes*len(r.ops) }

func (c *v3copy) startFollowing(ctx context.Context) (err error) {
	resume, position := c.state.Index > 0, c.state.Index
	if !resume {
		if position, err = c.source.index(ctx); err != nil {
			return err
		}
	}
	events := c.watch(ctx, position)
	defer events.stop()
	if resume {
		err = c.resume(ctx)
	} else {
		err = c.copyAt(ctx, position)
	}
	if err != nil {
		return err
	}
	return followFeed(ctx, c.job, c, events)
}

// resume finds the leases of the copied keys in a new process. Some may have expired while none ran.
func (c *v3copy) resume(ctx context.Context) error {
	if c.leases != nil && c.leases.stopKeeper == nil {
		ids, listed, err := c.source.listLeases(ctx)
		if err != nil {
			return err
		}
		c.leases.keep(ctx)
		c.leases.lost.Store(len(ids) > 0 || !listed)
	}
	if err := c.poll(ctx); err != nil {
		return err
	}
	return c.reportResumed()
}

// poll brings back the keys of leases that have ended at the destination only.
func (c *v3copy) poll(ctx context.Context) error {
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

// watch reads the source's revisions from after one. The caller stops the feed.
func (c *v3copy) watch(ctx context.Context, after uint64) *feed[revision] {
	// etcd 3.4 loses the deletes of the revision that it has compacted to, without a sign. From one
	// revision earlier it reports the compaction. make-mirror could not recover from that.
	from := after
	if c.keepExtra {
		from++
	}
	return startFeed(ctx, func(ctx context.Context, f *feed[revision]) error {
		var open revision
		return c.source.watch(ctx, from, func(r *pb.WatchResponse) error {
			for i, e := range r.Events {
				if number := uint64(e.Kv.ModRevision); number != open.number {
					if len(open.ops) > 0 {
						f.add(ctx, open)
					}
					open = revision{number: number}
					c.newest.Store(number)
				}
				if err := c.collect(&open, e); err != nil {
					return fmt.Errorf("revision %d: %w", open.number, err)
				}
				if i == len(r.Events)-1 && !r.Fragment && len(open.ops) > 0 {
					f.add(ctx, open)
					open = revision{}
				}
			}
			if len(r.Events) == 0 {
				f.reached.Store(uint64(r.Header.GetRevision()))
			}
			return nil
		})
	})
}

// collect adds the operation that repeats an event.
func (c *v3copy) collect(r *revision, e *mvccpb.Event) error {
	key, err := c.translate(e.Kv.Key)
	switch {
	case err != nil || key == c.stateKey:
	case e.Type == mvccpb.Event_DELETE:
		r.ops = append(r.ops, remove([]byte(key), nil))
	default:
		r.ops = append(r.ops, put(key, e.Kv.Value, c.leaseOf(e.Kv.Lease)))
	}
	return err
}

// applyEvents saves the state after each transaction. As that has no key twice, writing
// it again after a crash shows no old value, and no part of a revision.
func (c *v3copy) applyEvents(ctx context.Context, revisions []revision) error {
	groups := make([]operations, len(revisions))
	for i, r := range revisions {
		groups[i] = r.ops
	}
	for done := 0; done < len(groups); {
		n := joinable(groups[done:])
		if err := c.write(ctx, groups[done:done+n]); err != nil {
			return err
		}
		done += n
		if err := c.saveState(ctx, revisions[done-1].number); err != nil {
			return err
		}
	}
	return nil
}
