package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/witan-kv/witan/internal/hedge"
	"github.com/witan-kv/witan/openapi/client/api"
)

// Behind a load balancer, the probes of stall.go reach other members than the one that holds a watch. So only the
// watch's own connection can show that its member lives.
//
// A watch begins as a plain long poll, which costs a member least and leaves the connection reusable. At a member's
// own URL that is all. Elsewhere, a poll that stays silent gets a second request beside it: a stream with heartbeats,
// from the same index. Once heartbeats have come, silence is a failure.
//
// The poll is given up only when the stream has delivered a byte. etcd sends no heartbeats, and a proxy that buffers
// passes no stream. And on a quiet key in a busy cluster, the index may have left the history, so that the poll is
// the only way to miss nothing. For the same reason a watch does not simply end after a time. Polls with "timeout"
// would move the index along, but they send no header in advance, so each attempt that meets the frozen member again
// would cost a whole poll.
const (
	heartbeatInterval = 10 * time.Second
	silenceLimit      = 2 * heartbeatInterval
)

// errReplaced ends the reading of a request for which watcher.next stands in.
var errReplaced = errors.New("the request was replaced")

// watchConn is a watch request that a member has accepted. Read returns its body.
type watchConn struct {
	watcher  *watcher
	resp     *http.Response
	body     io.Reader
	endpoint *url.URL
	loop     context.Context // of the whole watch
	cancel   context.CancelCauseFunc
	stream   bool
	beating  bool // a heartbeat has come, so silence is a failure
}

// open sends a request for the changes from Since on. Until the response begins, the end of attempt aborts it too.
func (w *watcher) open(loop, attempt context.Context, stream bool) (*watchConn, error) {
	return hedge.Do(attempt, func(attempt context.Context, _ func()) (*watchConn, error) {
		return w.send(loop, attempt, stream)
	}, (*watchConn).close)
}

func (w *watcher) send(loop, attempt context.Context, stream bool) (*watchConn, error) {
	p := GetOptions{Recursive: w.Recursive, Hidden: w.Hidden, Base64: w.Base64}.params()
	p.Wait, p.WaitIndex = new(true), optionalIndex(w.Since)
	p.Stream, p.Heartbeat = optional(stream), when(stream, heartbeatInterval.String())
	req, err := api.NewGetKeyRequest(anyEndpoint, keyParam(w.key), p)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(loop)
	defer context.AfterFunc(attempt, func() { cancel(nil) })()
	resp, endpoint, err := w.client.failOver(req.WithContext(ctx))
	if err == nil {
		err = CheckResponse(resp)
	}
	if err != nil {
		cancel(nil)
		return nil, err
	}
	return &watchConn{watcher: w, resp: resp, body: resp.Body, endpoint: endpoint, loop: loop, cancel: cancel, stream: stream}, nil
}

func (c *watchConn) close() {
	_ = c.resp.Body.Close()
	c.cancel(nil)
}

// Read implements io.Reader. Only the time in here counts as silence, and not that which the caller's loop takes.
func (c *watchConn) Read(p []byte) (int, error) {
	limit := heartbeatInterval
	if c.stream {
		limit = silenceLimit
	}
	silence, endSilence := context.WithCancel(c.loop)
	var next *watchConn
	failure := make(chan error, 1)
	timer := time.AfterFunc(limit, func() {
		var err error
		if next, err = c.replace(silence); next != nil || err != nil {
			c.cancel(nil)
		}
		failure <- err
	})
	n, err := c.body.Read(p)
	if endSilence(); !timer.Stop() {
		if err := <-failure; err != nil {
			return 0, err
		}
		if next != nil {
			c.watcher.next = next
			return 0, errReplaced // next repeats what may just have come
		}
	}
	c.beating = c.beating || c.stream && n > 0 && len(bytes.TrimSpace(p[:n])) == 0
	return n, err
}

// replace returns a request to use instead of c, or an error that ends c. It returns neither if c is to stay.
func (c *watchConn) replace(silence context.Context) (*watchConn, error) {
	if c.beating {
		if !sleep(silence, pingPatience) {
			return nil, nil // this process was paused, and the heartbeats were waiting
		}
		c.watcher.client.demote(c.endpoint)
		return nil, fmt.Errorf("nothing has arrived for %s", silenceLimit)
	}
	if c.watcher.client.isDirect(c.endpoint) {
		return nil, nil
	}
	for silence.Err() == nil {
		switch next, err := c.watcher.open(c.loop, silence, true); {
		case err == nil && next.delivers(silence):
			return next, nil
		case err == nil:
			next.close()
		case errors.Is(err, ErrHistoryCleared) && c.watcher.rereads:
			return nil, err
		case errors.Is(err, ErrHistoryCleared):
			return nil, nil
		case !IsTemporary(err):
			sleep(silence, silenceLimit)
		}
		sleep(silence, maxBackoff)
	}
	return nil, nil
}

// delivers reports whether a byte of the body arrives in time. If not, c is of no more use.
func (c *watchConn) delivers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, silenceLimit)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { c.cancel(nil) })
	first := make([]byte, 1)
	_, err := io.ReadFull(c.body, first)
	c.body = io.MultiReader(bytes.NewReader(first), c.body)
	return stop() && err == nil
}
