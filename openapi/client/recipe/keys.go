package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"path"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/util/hedge"
	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/openapi/client"
)

// keys implements coord.Keys with requests. All its reads are by quorum, since each may reach another member.
type keys struct {
	client *client.Client
	dir    string // of the recipe, as the caller gave it; the keys of operations are already resolved
}

func storeOf(c *client.Client, dir string) coord.Store {
	k := keys{c, dir}
	return coord.Store{Keys: k, AwaitRemoval: k.awaitRemoval, AskReady: k.askReady}
}

func terms(c *client.Client, dir string, ttl time.Duration, value string) coord.Terms {
	return coord.Terms{Store: storeOf(c, dir), Dir: client.CleanKey(dir), TTL: ttl, Value: value}
}

// retry calls f until it ends with no temporary failure, or ctx ends.
func retry[T any](ctx context.Context, f func() (T, error)) (T, error) {
	return coord.Retry(ctx, coord.Store{Keys: keys{}}, f)
}

// errAnswered skips a further attempt of hedged.
var errAnswered = errors.New("an earlier attempt is receiving its response")

// hedged repeats a read whose response has not begun a few seconds after wait. A proxy may have passed it to a member
// that is frozen or cut off.
func hedged[T any](ctx context.Context, wait time.Duration, read func(context.Context) (T, error)) (T, error) {
	type outcome struct {
		result T
		err    error
	}
	var answered atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotFirstResponseByte: func() { answered.Store(true) }})
	o, err := hedge.After(ctx, wait, func(ctx context.Context, _ func()) (outcome, error) {
		if answered.Load() {
			return outcome{}, errAnswered
		}
		result, err := read(ctx)
		if client.IsTemporary(err) {
			return outcome{}, err
		}
		return outcome{result, err}, nil // "not found" is an answer too
	}, nil)
	return o.result, cmp.Or(err, o.err)
}

// isGone reports whether err says that a key is missing or is somebody else's.
func isGone(err error) bool { return keys{}.Explain(err).Gone() }

func (k keys) Get(ctx context.Context, key string, r coord.Read) (coord.Page, error) {
	opts := &client.GetOptions{Quorum: true, Sorted: true, KeysOnly: r.KeysOnly, Limit: r.Limit, MaxBytes: r.MaxBytes}
	if r.After != "" {
		opts.After = path.Join(key, r.After)
	}
	resp, err := hedged(ctx, 0, func(ctx context.Context) (*client.Response, error) { return k.client.Get(ctx, key, opts) })
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == client.ErrKeyNotFound {
		return coord.Page{Index: e.Index}, nil
	}
	if err != nil {
		return coord.Page{}, err
	}
	page := coord.Page{Node: nodeOf(resp.Node), Found: true, Index: resp.Index}
	for _, n := range resp.Node.Nodes {
		page.Children = append(page.Children, nodeOf(n))
	}
	if resp.After != "" {
		page.After = path.Base(resp.After)
	}
	return page, nil
}

func nodeOf(n *client.Node) coord.Node {
	return coord.Node{Key: n.Key, Value: n.Value, Created: n.CreatedIndex, Modified: n.ModifiedIndex, TTL: n.TTL, Dir: n.Dir, Expires: n.Expiration != nil}
}

func (k keys) Do(ctx context.Context, ops ...coord.Op) ([]coord.Node, error) {
	if err := v2key.CheckWrite(k.dir); err != nil {
		return nil, err
	}
	if len(ops) == 1 {
		r, err := k.write(ctx, ops[0])
		if err != nil {
			return nil, err
		}
		return []coord.Node{nodeOf(r.Node)}, nil
	}
	batch := make([]client.Op, len(ops))
	for i, op := range ops {
		batch[i] = batchOp(op)
	}
	r, err := k.client.Batch(ctx, batch...)
	if err != nil {
		return nil, err
	}
	nodes := make([]coord.Node, len(r.Events))
	for i, e := range r.Events {
		nodes[i] = nodeOf(e.Node)
	}
	return nodes, nil
}

// write applies one operation without a batch.
func (k keys) write(ctx context.Context, op coord.Op) (*client.Response, error) {
	opts := &client.SetOptions{TTL: op.TTL, Refresh: op.Refresh, PrevIndex: op.PrevIndex}
	if op.PrevValue != nil {
		opts.PrevValue = *op.PrevValue
	}
	switch op.Kind {
	case coord.Append:
		return k.client.CreateInOrder(ctx, op.Key, op.Value, op.TTL)
	case coord.Delete:
		return k.client.Delete(ctx, op.Key, &client.DeleteOptions{PrevIndex: opts.PrevIndex, PrevValue: opts.PrevValue})
	case coord.Create, coord.Update:
		opts.PrevExist = new(op.Kind == coord.Update)
	default:
	}
	return k.client.Set(ctx, op.Key, op.Value, opts)
}

// opNames has the name of each kind of operation in a batch, without a comparison and with one.
var opNames = map[coord.Kind][2]string{
	coord.Check:  {client.OpCheck, client.OpCheck},
	coord.Set:    {client.OpSet},
	coord.Create: {client.OpCreate},
	coord.Append: {client.OpCreateInOrder},
	coord.Update: {client.OpUpdate, client.OpCompareAndSwap},
	coord.Delete: {client.OpDelete, client.OpCompareAndDelete},
}

func batchOp(op coord.Op) client.Op {
	b := client.Op{Op: opNames[op.Kind][0], Key: op.Key, Value: op.Value, TTL: coord.Seconds(op.TTL), Refresh: op.Refresh, PrevIndex: op.PrevIndex}
	if op.PrevValue != nil && (*op.PrevValue != "" || op.Kind == coord.Check) {
		b.PrevValue = op.PrevValue
	}
	if b.PrevValue != nil || b.PrevIndex != 0 {
		b.Op = opNames[op.Kind][1]
	}
	if op.Recursive {
		b.Dir, b.Recursive = true, true
	}
	if op.Absent {
		b.PrevExist = new(false)
	}
	return b
}

func (k keys) Await(ctx context.Context, key string, index uint64) error {
	return k.client.AwaitChange(ctx, key, index)
}

// awaitRemoval is coord.Store.AwaitRemoval. If the watch fails, the next renewal notices the removal.
func (k keys) awaitRemoval(ctx context.Context, key string, index uint64) bool {
	for r, err := range k.client.Watch(ctx, key, &client.WatchOptions{Since: index + 1, Snapshot: true}) {
		if err == nil && (r.Node == nil || r.IsRemoval()) {
			return true
		}
	}
	return false
}

// errOnlyKeys is the error of askReady for a queue that only its keys give access to.
var errOnlyKeys = errors.New("the queue is not directly in " + coord.QueuesDir)

// askReady is coord.Store.AskReady.
func (k keys) askReady(ctx context.Context, dir string, n int) ([]string, error) {
	if path.Dir(dir) != coord.QueuesDir {
		return nil, errOnlyKeys
	}
	target := fmt.Sprintf("/v2/queues/%s/jobs?ready=true&limit=%d", url.PathEscape(path.Base(dir)), n)
	return hedged(ctx, 0, func(ctx context.Context) (ids []string, _ error) {
		var page struct {
			Jobs []struct {
				ID string `json:"id"`
			} `json:"jobs"`
		}
		err := k.client.Call(ctx, http.MethodGet, target, nil, &page)
		for _, job := range page.Jobs {
			ids = append(ids, job.ID)
		}
		return ids, err
	})
}

func (k keys) Changes(ctx context.Context, dir string, after uint64, limit int, wait time.Duration) ([]coord.Change, uint64, error) {
	opts := &client.EventsOptions{Limit: limit, Wait: wait}
	if wait > 0 {
		opts.MaxStale = idleWait
	}
	run, err := hedged(ctx, wait, func(ctx context.Context) (*client.Events, error) {
		return k.client.Events(ctx, dir, after+1, opts)
	})
	if err != nil {
		return nil, 0, err
	}
	changes := make([]coord.Change, len(run.Events))
	for i, e := range run.Events {
		changes[i] = coord.Change{Node: nodeOf(e.Node), IsNew: e.Action == client.ActionCreate, Removed: e.IsRemoval()}
	}
	return changes, run.Index, nil
}

var reasons = map[client.Code]coord.Reason{
	client.ErrKeyNotFound: coord.Missing, client.ErrCompareFailed: coord.Changed, client.ErrKeyExists: coord.Exists,
	client.ErrHistoryCleared: coord.Cleared, client.ErrUnauthorized: coord.Denied,
}

func (keys) Explain(err error) coord.Cause {
	c := coord.Cause{Temporary: client.IsTemporary(err), Unknown: errors.Is(err, client.ErrOutcomeUnknown)}
	if e, ok := errors.AsType[*client.Error](err); ok {
		if c.Reason = reasons[e.Code]; e.Status == http.StatusRequestEntityTooLarge {
			c.Reason = coord.TooLarge
		}
		if e.Op != nil {
			c.Op = *e.Op
		}
	}
	return c
}
