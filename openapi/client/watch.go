package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const (
	minBackoff           = 50 * time.Millisecond
	maxBackoff           = 2 * time.Second
	defaultProbeInterval = 10 * time.Second
)

// WatchOptions are the options of a watch. Nil means the zero value.
type WatchOptions struct {
	// Recursive also watches all below the key.
	Recursive bool
	// Since is the first index to report. With 0 the watch begins when the loop does.
	Since uint64
	// Snapshot makes the watch yield the current state, as a response with
	// [ActionGet]: first if Since is 0, and again whenever changes may have been missed
	// because the history was cleared. Its Node is nil if the key does not exist.
	Snapshot bool
	// Stream receives all changes over one request from the start. Otherwise each
	// change takes one request, until the key has been quiet for a second.
	// Witan only: the streams of etcd lose changes.
	Stream bool
	// Hidden is as in [GetOptions].
	Hidden bool
	// Base64 has no effect: witan always returns the exact bytes of a value.
	Base64 bool
	// ProbeInterval is how often the health of the member is checked while the
	// watch waits; 10 s by default. A member that has lost its quorum reports no
	// changes, so the watch moves to another. It leaves one that has stalled
	// within about a second, whatever this is.
	ProbeInterval time.Duration
	// Retry is called after each temporary failure. If it returns false, the
	// watch ends with that error. By default the watch retries until ctx ends.
	Retry func(error) bool
}

// Watch yields the changes of a key, each once and in index order. When a
// connection or a member fails, it resumes at another member within 20 s. The position
// follows the cluster even if the key is quiet, so the watch can resume at any age.
//
// The sequence ends with one error: that of ctx, or a permanent one,
// such as [ErrUnauthorized] or, without opts.Snapshot, [ErrHistoryCleared].
// The latter also reports that the cluster was replaced by another.
func (c *Client) Watch(ctx context.Context, key string, opts *WatchOptions) iter.Seq2[*Response, error] {
	return func(yield func(*Response, error) bool) {
		w := watcher{client: c, key: key, WatchOptions: orZero(opts), yield: yield}
		w.rereads = w.Snapshot
		if err := w.run(ctx); !errors.Is(err, errLoopLeft) {
			yield(nil, err)
		}
	}
}

// AwaitChange returns nil when something at or below key has changed after
// index, or may have because the history was cleared. Pass the Index of a read,
// and read again afterwards.
func (c *Client) AwaitChange(ctx context.Context, key string, index uint64) error {
	w := watcher{client: c, key: key, WatchOptions: WatchOptions{Recursive: true, Since: index + 1}, rereads: true, prefersPoll: true}
	w.yield = func(*Response, error) bool { return false }
	err := w.run(ctx)
	if errors.Is(err, errLoopLeft) || errors.Is(err, ErrHistoryCleared) {
		return nil
	}
	return err
}

// errLoopLeft says that the caller has left its range loop.
var errLoopLeft = errors.New("the loop was left")

// watcher is the state of one Watch loop. Invariant: every change below Since
// has been yielded, or is part of a snapshot that has.
type watcher struct {
	WatchOptions
	client  *Client
	key     string
	yield   func(*Response, error) bool
	backoff time.Duration
	rereads bool       // a cleared history costs the caller only a read
	next    *watchConn // accepted at Since, and not read yet

	// prefersPoll says that the member's progress is not needed, or that the server does not report it.
	prefersPoll bool
	upgraded    bool // the last request was a checked stream, so the next starts as one

	// These recognize a replaced cluster. Unlike Since, reached is never an index in the future.
	reached   uint64
	clusterID string
}

func (w *watcher) run(ctx context.Context) error {
	if w.Since > 0 {
		w.reached = min(w.Since-1, w.client.Index())
	}
	for {
		step := w.receive
		if w.Snapshot && w.Since == 0 {
			step = w.snapshot
		}
		err := step(ctx)
		switch {
		case err == nil, errors.Is(err, errReplaced):
			continue
		case errors.Is(err, errLoopLeft):
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, ErrHistoryCleared) && w.Snapshot:
			w.Since = 0
			w.reached = 0
			w.clusterID = ""
		case err == io.EOF: //nolint:errorlint // unwrapped: the server has ended the watch in good order
		case !IsTemporary(err), w.Retry != nil && !w.Retry(err):
			return err
		}
		w.backoff = min(max(2*w.backoff, minBackoff), maxBackoff)
		ctxtime.Sleep(ctx, w.backoff/2+rand.N(w.backoff/2)) //nolint:gosec // jitter
	}
}

// advance records that all changes up to index are accounted for.
func (w *watcher) advance(index uint64) {
	w.Since = index + 1
	w.reached = max(w.reached, index)
	w.backoff = 0
}

// deliver yields r, which covers all changes up to index.
func (w *watcher) deliver(r *Response, index uint64) error {
	w.advance(index)
	if !w.yield(r, nil) {
		return errLoopLeft
	}
	return nil
}

// snapshot yields the current state. It is a quorum read, so it is never older
// than what was yielded before.
func (w *watcher) snapshot(ctx context.Context) error {
	r, err := w.client.Get(ctx, w.key, &GetOptions{Recursive: w.Recursive, Sorted: true, Quorum: true, Hidden: w.Hidden})
	if e, ok := errors.AsType[*Error](err); ok && IsMissing(e) {
		r, err = &Response{Event: Event{Action: ActionGet}, Index: e.Index}, nil
	}
	if err != nil {
		return err
	}
	return w.deliver(r, r.Index)
}

// connect returns the next watch request.
func (w *watcher) connect(ctx context.Context) (*watchConn, error) {
	if conn := w.next; conn != nil {
		w.next = nil
		return conn, nil
	}
	if w.Stream || w.upgraded {
		conn, err := w.open(ctx, ctx, true)
		if e, rejected := errors.AsType[*Error](err); !rejected || !IsTemporary(e) {
			return conn, err
		}
		// The whole cluster may have lost its quorum. Its members still serve the changes that they have.
	}
	return w.open(ctx, ctx, false)
}

// receive yields the events of one watch request.
func (w *watcher) receive(ctx context.Context) error {
	conn, err := w.connect(ctx)
	if err != nil {
		return err
	}
	defer conn.close()
	defer w.client.onStall(conn.endpoint, conn.cancel)()
	index := indexOf(conn.resp.Header)
	clusterID := conn.resp.Header.Get("X-Etcd-Cluster-Id")
	w.clusterID = cmp.Or(w.clusterID, clusterID)
	if clusterID != "" && clusterID != w.clusterID {
		return w.client.clusterReplaced(index, fmt.Sprintf("its ID has changed from %s to %s", w.clusterID, clusterID))
	}
	request := conn.resp.Request.Context()
	go func() { conn.cancel(w.awaitUnhealthy(request, conn.endpoint)) }()
	if index < w.reached {
		go w.checkReached(request, w.reached, conn.cancel)
	}
	w.Since = cmp.Or(w.Since, index+1)
	w.reached = max(w.reached, index)
	w.upgraded = conn.serverSent
	accepted := time.Now()
	if conn.serverSent {
		err = w.readServerSent(conn)
	} else {
		err = w.readJSON(conn)
	}
	// A quiet watch may never advance. Its earlier failures are over if a member has kept it for a while, and has not
	// failed a check. Otherwise, the next crash of a member would be met with the long pause of the last outage.
	if time.Since(accepted) >= maxBackoff && request.Err() == nil {
		w.backoff = 0
	}
	if cause := context.Cause(request); errors.Is(cause, ErrHistoryCleared) && errors.Is(err, errIncomplete) && w.next == nil {
		return cause
	}
	return err
}

// checkReached is for a member that is behind an index that the watch has seen. Usually the member just lags. But if
// a quorum does not know the index either, the cluster was wiped, and the watch would skip all changes up to it.
func (w *watcher) checkReached(ctx context.Context, index uint64, abort context.CancelCauseFunc) {
	for {
		// With several groups, the index of a plain read would be only that of the key's group.
		_, err := w.client.Get(ctx, w.key, &GetOptions{Quorum: true, AtIndex: index, KeysOnly: true, Limit: 1})
		if e, ok := errors.AsType[*Error](err); ok && e.Code == ErrInvalidIndex {
			abort(w.client.clusterReplaced(e.Index, fmt.Sprintf("its index has gone back from %d to %d", index, e.Index)))
		}
		if !IsTemporary(err) || !ctxtime.Sleep(ctx, maxBackoff) {
			return
		}
	}
}

// clusterReplaced forgets the old cluster's index, and returns the error for a watch. Its code is that of a cleared
// history, because the cure is the same.
func (c *Client) clusterReplaced(index uint64, evidence string) error {
	c.resetIndex()
	c.raiseIndex(index)
	return &Error{
		Status: http.StatusBadRequest, Code: ErrHistoryCleared, Index: index,
		Message: "The cluster was replaced; read the keys again", Cause: evidence,
	}
}

// awaitUnhealthy returns when the endpoint fails a health check, or ctx ends.
func (w *watcher) awaitUnhealthy(ctx context.Context, endpoint *url.URL) error {
	for ctxtime.Sleep(ctx, cmp.Or(w.ProbeInterval, defaultProbeInterval)) {
		if !w.client.responds(ctx, endpoint, healthPath) && ctx.Err() == nil {
			w.client.demote(endpoint)
			err := fmt.Errorf("%s is not healthy", endpoint)
			w.client.reportFailure(err)
			return err
		}
	}
	return ctx.Err()
}
