package coordapi

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/api/v2api"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/util/wakeup"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// maxChangeValue is the longest value that Changes returns. It is enough for the name of a waiter.
const maxChangeValue = 1 << 10

// keys implements coord.Keys for one request. The caller, and so the permissions, are in the context.
type keys struct {
	backend v2api.Backend
	config  *Config
	memory  *budget.Share // of a request that only reads, so that it can wait for its pages; otherwise nil
	index   atomic.Uint64 // of the last read or write; renewals run beside the handler
	written atomic.Uint64 // the index of the last write that did more than tidy up, or 0
}

func (k *keys) Get(ctx context.Context, key string, r coord.Read) (coord.Page, error) {
	dir := store.ParseKey(key)
	a, err := k.backend.Get(ctx, cluster.Read{Key: dir, Quorum: !r.Stale})
	if e, ok := errors.AsType[*store.Error](err); ok && e.Code == store.CodeKeyNotFound {
		k.index.Store(e.Index)
		return coord.Page{Index: e.Index}, nil
	}
	if err != nil {
		return coord.Page{}, err
	}
	k.index.Store(a.Index)
	page := coord.Page{Node: nodeOf(a.Event.Node), Found: true, Index: a.Index}
	if a.Tree == nil {
		return page, nil
	}
	defer a.Tree.Close()
	selection := store.Selection{Progress: r.Limit > 0}
	if r.After != "" {
		selection.After = store.ParseKey(key + "/" + r.After)
	}
	if _, err := a.Tree.Select(selection); err != nil {
		return coord.Page{}, err
	}
	err = k.readChildren(a.Tree, r, &page)
	return page, err
}

func (k *keys) readChildren(tree *store.Tree, r coord.Read, page *coord.Page) error {
	own := k.config.Memory.Share()
	values := valueBudget{share: &own}
	if k.memory != nil {
		values.share = k.memory
	}
	defer values.release()
	for {
		e, err := tree.Next()
		if err != nil || e == nil {
			return err
		}
		if e.Skipped {
			continue
		}
		if n := len(page.Children); r.Limit > 0 && (n == r.Limit || r.MaxBytes > 0 && values.bytes >= r.MaxBytes) {
			page.After = page.Children[n-1].Name()
			return nil
		}
		n := nodeOf(&e.Node)
		if r.KeysOnly {
			n.Value = ""
		} else if e.Large > 0 {
			n.Value, err = tree.Value()
		}
		if err = errors.Join(err, values.add(n.Value)); err != nil {
			return err
		}
		page.Children = append(page.Children, n)
	}
}

func nodeOf(n *store.Node) coord.Node {
	return coord.Node{Key: n.Key.String(), Value: n.Value, Created: n.CreatedIndex, Modified: n.ModifiedIndex, TTL: n.TTL, Dir: n.Dir, Expires: n.HasTTL}
}

func (k *keys) Do(ctx context.Context, ops ...coord.Op) ([]coord.Node, error) {
	now := k.config.Now()
	var cmd store.Command
	if len(ops) == 1 {
		cmd = commandOf(&ops[0], now)
	} else {
		cmd = store.Command{Op: store.OpBatch, Batch: make([]store.Command, len(ops))}
		for i := range ops {
			cmd.Batch[i] = commandOf(&ops[i], now)
		}
	}
	cmd.Time = now.UnixMilli()
	a, err := k.backend.Do(ctx, cmd, 0)
	if err != nil {
		return nil, err
	}
	k.index.Store(a.Index)
	if !coord.OnlyTidies(ops) {
		k.written.Store(a.Index)
	}
	if len(ops) == 1 {
		return []coord.Node{nodeOf(a.Event.Node)}, nil
	}
	nodes := make([]coord.Node, len(a.Batch))
	for i, e := range a.Batch {
		nodes[i] = nodeOf(e.Node)
	}
	return nodes, nil
}

// storeOps has the command for each kind. A swap without a condition updates, and only files.
var storeOps = [...]store.Op{
	coord.Check: store.OpCheck, coord.Set: store.OpSet, coord.Create: store.OpCreate, coord.Append: store.OpCreateInOrder,
	coord.Update: store.OpCompareAndSwap, coord.Delete: store.OpDelete,
}

func commandOf(op *coord.Op, now time.Time) store.Command {
	c := store.Command{Op: storeOps[op.Kind], Key: store.ParseKey(op.Key), Value: op.Value, Refresh: op.Refresh, PrevIndex: op.PrevIndex, Absent: op.Absent}
	if op.PrevValue != nil {
		c.PrevValue, c.PrevEmpty = *op.PrevValue, *op.PrevValue == "" && op.Kind == coord.Check
	}
	if op.Kind == coord.Delete && (c.PrevValue != "" || c.PrevIndex != 0) {
		c.Op = store.OpCompareAndDelete
	}
	if op.Recursive {
		c.Dir, c.Recursive = true, true
	}
	if op.TTL > 0 {
		c.HasTTL, c.TTL = true, coord.Seconds(op.TTL)
		c.Expiration = now.Add(time.Duration(c.TTL) * time.Second).UnixNano()
	}
	return c
}

func (k *keys) Await(ctx context.Context, key string, index uint64) error {
	w, _, err := k.backend.Watch(ctx, watch.Request{Key: store.ParseKey(key), Recursive: true, From: index + 1})
	if err == nil {
		defer w.Close()
		_, err = w.Next(ctx)
	}
	if errors.Is(err, watch.ErrEnded) || err != nil && k.Explain(err).Reason == coord.Cleared {
		return ctx.Err() // the next read says whether the member stops, or the permission is gone
	}
	return err
}

func (k *keys) Changes(ctx context.Context, dir string, after uint64, limit int, wait time.Duration) ([]coord.Change, uint64, error) {
	w, _, err := k.backend.Watch(ctx, watch.Request{Key: store.ParseKey(dir), Recursive: true, Stream: true, From: after + 1})
	if err != nil {
		return nil, 0, err
	}
	defer w.Close()
	var changes []coord.Change
	var timeout <-chan time.Time
	if wait > 0 {
		timeout = time.After(wait)
	}
	for more := wakeup.New(); len(changes) < limit; {
		e, err := w.Poll(more)
		switch {
		case errors.Is(err, watch.ErrEnded) && len(changes) == 0 && wait == 0: // the caller would take that for "no change"
			return nil, 0, &store.Error{Code: store.CodeEventIndexCleared}
		case errors.Is(err, watch.ErrEnded):
			return changes, after, ctx.Err()
		case err != nil:
			return nil, 0, err
		case e != nil:
			change := coord.Change{Node: nodeOf(e.Node), IsNew: e.Action == store.ActionCreate, Removed: e.Action.Removes()}
			if len(change.Value) > maxChangeValue {
				change.Value, change.LongValue = "", true
			}
			changes, after = append(changes, change), e.Index
			continue
		case len(more) > 0: // there is more history to read
		case len(changes) > 0 || timeout == nil:
			return changes, max(after, w.Position()), nil
		}
		select {
		case <-more:
		case <-timeout:
			timeout = nil
		case <-ctx.Done():
			return nil, 0, ctx.Err()
		}
	}
	return changes, after, nil
}

var reasons = map[store.Code]coord.Reason{
	store.CodeKeyNotFound: coord.Missing, store.CodeCompareFailed: coord.Changed, store.CodeNodeExist: coord.Exists,
	store.CodeEventIndexCleared: coord.Cleared,
}

func (*keys) Explain(err error) coord.Cause {
	if e, ok := errors.AsType[*store.Error](err); ok {
		return coord.Cause{Reason: reasons[e.Code], Op: e.Op}
	}
	if e, ok := errors.AsType[*reply.V2Error](err); ok && e.Code == apierror.V2Unauthorized {
		return coord.Cause{Reason: coord.Denied, Op: e.Op}
	}
	unknown := errors.Is(err, cluster.ErrTimeout) || errors.Is(err, cluster.ErrTimeoutLeader) || errors.Is(err, cluster.ErrStopped)
	return coord.Cause{Unknown: unknown, Temporary: unknown || errors.Is(err, cluster.ErrReadOnly) || errors.Is(err, budget.ErrExhausted)}
}
