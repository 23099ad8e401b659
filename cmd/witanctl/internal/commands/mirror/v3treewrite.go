package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/keyrange"
)

// timer is the TTL of one node of the source. A lease cannot change its TTL, so a refresh makes a new timer.
type timer struct {
	node  *node
	lease int64 // 0 until it is granted
}

// start grants the timer's lease.
func (f *v3tree) start(ctx context.Context, t *timer) (err error) {
	t.lease, err = f.grant(ctx, 0, int64(t.node.ttl()/time.Second))
	return err
}

// leaseFor returns the lease that a key belongs on, or 0. The caller holds mu.
func (f *v3tree) leaseFor(ctx context.Context, key string) (int64, error) {
	var first *timer
	for _, owner := range lineage(key) {
		if t := f.timers[owner]; t != nil && (first == nil || t.node.deadline.Before(first.node.deadline)) {
			first = t
		}
	}
	if first == nil {
		return 0, nil
	}
	var err error
	if first.lease == 0 || time.Now().After(first.node.deadline) {
		err = f.start(ctx, first)
	}
	return first.lease, err
}

// rewrite collects the writes of some changes, and the leases that they leave without keys.
type rewrite struct {
	*v3tree
	groups   []operations
	replaced []int64
}

// rewriting calls collect under the lock, and makes its writes.
func (f *v3tree) rewriting(ctx context.Context, collect func(*rewrite) error) error {
	r := &rewrite{v3tree: f}
	f.mu.Lock()
	err := collect(r)
	if err == nil {
		err = r.flush(ctx)
	}
	f.mu.Unlock()
	if err != nil {
		return err
	}
	return inParallel(r.replaced, func(id int64) error { return f.revoke(ctx, id) })
}

func (r *rewrite) flush(ctx context.Context) error {
	_, err := r.commit(ctx, r.groups)
	if r.groups = nil; errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return fmt.Errorf("%w: %w", errDiverged, err)
	}
	return err
}

// setTimer gives a node a timer, or none.
func (r *rewrite) setTimer(key string, t *timer) {
	if old := r.timers[key]; old != nil && old.lease != 0 {
		r.replaced = append(r.replaced, old.lease)
	}
	if delete(r.timers, key); t != nil {
		r.timers[key] = t
	}
}

func (f *v3tree) apply(ctx context.Context, changes []change) error {
	timers := make([]*timer, len(changes))
	for i, c := range changes {
		if c.node.expires() {
			timers[i] = &timer{node: c.node}
		}
	}
	err := inParallel(timers, func(t *timer) error {
		if t == nil || t.node.dir { // a directory may never get a key
			return nil
		}
		return f.start(ctx, t)
	})
	if err != nil {
		return err
	}
	return f.rewriting(ctx, func(r *rewrite) error {
		for i, c := range changes {
			if err := r.add(ctx, c, timers[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func (r *rewrite) add(ctx context.Context, c change, t *timer) error {
	key := r.absolute(c.key)
	switch {
	case c.extra: // a key that only v3 has. The source may have a directory of that name
		r.groups = append(r.groups, operations{remove([]byte(key), nil)})
	case c.expired: // the keys stay on their leases, which nobody replaces any more
		delete(r.timers, c.key)
		if c.tree {
			maps.DeleteFunc(r.timers, func(key string, _ *timer) bool { return treefile.Within(key, c.key) })
		}
	case c.node == nil:
		r.removeTree(c)
	case c.node.dir:
		if c.replacesFile {
			r.groups = append(r.groups, operations{remove([]byte(key), nil)})
		}
		r.setTimer(c.key, t)
		_, err := r.retime(ctx, c.key, true)
		return err
	default:
		r.setTimer(c.key, t)
		lease, err := r.leaseFor(ctx, c.key)
		r.groups = append(r.groups, operations{put(key, []byte(c.node.value), lease)})
		return err
	}
	return nil
}

// removeTree repeats the delete or the expiry of a node.
func (r *rewrite) removeTree(c change) {
	var ops operations
	if r.setTimer(c.key, nil); c.key != "/" || r.ownsBase {
		ops = append(ops, remove([]byte(r.absolute(c.key)), nil))
	}
	if !c.file {
		ops = append(ops, remove(keyrange.PrefixRequest([]byte(r.below(c.key)))))
		for key := range r.timers {
			if treefile.Within(key, c.key) {
				r.setTimer(key, nil)
			}
		}
	}
	r.groups = append(r.groups, ops)
}

// retime moves a file, or the keys of a directory, to the leases that they belong on now. It reports whether the node exists.
func (r *rewrite) retime(ctx context.Context, key string, dir bool) (bool, error) {
	move := func(kv *mvccpb.KeyValue) error {
		if string(kv.Key) == r.copier.stateKey {
			return nil
		}
		lease, err := r.leaseFor(ctx, r.relative(kv.Key))
		if err == nil && lease != kv.Lease {
			r.groups = append(r.groups, operations{put(string(kv.Key), kv.Value, lease)})
		}
		if err == nil && len(r.groups) >= kvclient.MaxTxnOps {
			err = r.flush(ctx)
		}
		return err
	}
	if err := r.flush(ctx); err != nil {
		return false, err
	}
	if dir {
		for kv, err := range r.scan(ctx, r.below(key), 0) {
			if err == nil {
				err = move(kv)
			}
			if err != nil {
				return true, err
			}
		}
		return true, nil
	}
	kv, err := r.get(ctx, r.absolute(key))
	if kv == nil {
		return false, err
	}
	return true, move(kv)
}

func (f *v3tree) refresh(ctx context.Context, key string, n *node) (exists bool, err error) {
	f.mu.Lock()
	old := f.timers[key]
	f.mu.Unlock()
	var t *timer
	if old == nil || !old.node.expiration.Equal(n.expiration) {
		t = &timer{node: n}
		if err := f.start(ctx, t); err != nil {
			return false, err
		}
	}
	err = f.rewriting(ctx, func(r *rewrite) (err error) {
		if t != nil {
			r.setTimer(key, t)
		}
		exists, err = r.retime(ctx, key, n.dir)
		return err
	})
	return exists, err
}
