package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"net/url"
	"time"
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
	// Stream receives all changes over one request instead of one request each.
	// Witan only: the streams of etcd lose changes.
	Stream bool
	// Hidden and Base64 are as in [GetOptions].
	Hidden, Base64 bool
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
// connection or a member fails, or is silent for 20 s, it resumes at the next index.
//
// The sequence ends with one error: that of ctx, or a permanent one,
// such as [ErrUnauthorized] or, without opts.Snapshot, [ErrHistoryCleared].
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
	w := watcher{client: c, key: key, WatchOptions: WatchOptions{Recursive: true, Since: index + 1}, rereads: true}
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
}

func (w *watcher) run(ctx context.Context) error {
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
		case err == io.EOF: //nolint:errorlint // unwrapped: the server has ended the watch in good order
		case !IsTemporary(err), w.Retry != nil && !w.Retry(err):
			return err
		}
		w.backoff = min(max(2*w.backoff, minBackoff), maxBackoff)
		sleep(ctx, w.backoff/2+rand.N(w.backoff/2)) //nolint:gosec // jitter
	}
}

// deliver yields r, which covers all changes up to index.
func (w *watcher) deliver(r *Response, index uint64) error {
	w.Since, w.backoff = index+1, 0
	if !w.yield(r, nil) {
		return errLoopLeft
	}
	return nil
}

// snapshot yields the current state. It is a quorum read, so it is never older
// than what was yielded before.
func (w *watcher) snapshot(ctx context.Context) error {
	r, err := w.client.Get(ctx, w.key, &GetOptions{Recursive: w.Recursive, Sorted: true, Quorum: true, Hidden: w.Hidden, Base64: w.Base64})
	if e, ok := errors.AsType[*Error](err); ok && IsMissing(e) {
		r, err = &Response{Event: Event{Action: ActionGet}, Index: e.Index}, nil
	}
	if err != nil {
		return err
	}
	return w.deliver(r, r.Index)
}

// receive yields the events of one watch request.
func (w *watcher) receive(ctx context.Context) (err error) {
	conn := w.next
	if w.next = nil; conn == nil {
		if conn, err = w.open(ctx, ctx, w.Stream); err != nil {
			return err
		}
	}
	defer conn.close()
	defer w.client.onStall(conn.endpoint, conn.cancel)()
	go func() { conn.cancel(w.awaitUnhealthy(conn.resp.Request.Context(), conn.endpoint)) }()
	w.Since = cmp.Or(w.Since, indexOf(conn.resp.Header)+1)
	return w.readEvents(conn)
}

// readEvents yields the events of one response. It returns io.EOF if there was none.
func (w *watcher) readEvents(conn *watchConn) error {
	resp, atEnd := conn.resp, io.EOF
	for decoder := json.NewDecoder(conn); ; atEnd = nil {
		r := &Response{Index: indexOf(resp.Header), Header: resp.Header}
		if err := decoder.Decode(&r.Event); errors.Is(err, io.EOF) {
			return atEnd
		} else if err != nil {
			return fmt.Errorf("%w from %s: %w", errIncomplete, resp.Request.URL.Host, err)
		}
		if r.Node == nil {
			return errNoNode
		}
		if err := decodeValues(r.Node, r.PrevNode); err != nil {
			return err
		}
		w.client.raiseIndex(r.Node.ModifiedIndex)
		if err := w.deliver(r, r.Node.ModifiedIndex); err != nil {
			return err
		}
		if conn.stream && !w.Stream {
			return nil // etcd's streams are good only for their first event
		}
	}
}

// awaitUnhealthy returns when the endpoint fails a health check, or ctx ends.
func (w *watcher) awaitUnhealthy(ctx context.Context, endpoint *url.URL) error {
	for sleep(ctx, cmp.Or(w.ProbeInterval, defaultProbeInterval)) {
		if !w.client.responds(ctx, endpoint, healthPath) && ctx.Err() == nil {
			w.client.demote(endpoint)
			return fmt.Errorf("%s is not healthy", endpoint)
		}
	}
	return ctx.Err()
}

// sleep waits for d and reports whether ctx lasted that long.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
