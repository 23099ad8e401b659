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

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/hedge"
	"github.com/witan-kv/witan/openapi/client/api"
)

// A watch is silent if nothing changes, but also if its member is cut off, frozen or lagging. Behind a load balancer,
// the probes of stall.go reach other members, so only the watch's own connection can tell the difference.
//
// A watch begins as a plain long poll, which leaves the connection reusable and works with etcd and
// through a proxy that buffers. A poll that stays silent gets a second request beside it, a checked stream:
//   - It has maxStale, so a member that is cut off or lagging ends it.
//   - It has heartbeats, so silence means that the member is frozen.
//   - It consists of server-sent events, whose heartbeats carry the member's progress. Without that, the position of a
//     quiet watch would leave the event history, and the watch could not resume.
//
// The poll is given up only when the stream has delivered a byte, and the watch returns to a poll while no member
// accepts the stream. Polls with "timeout" would also move the position along, but they send no header in advance, so
// each attempt that meets a frozen member would cost a whole poll.
const (
	upgradeAfter      = time.Second // short, because the event history must not wrap meanwhile
	watchMaxStale     = 10 * time.Second
	heartbeatInterval = 10 * time.Second
	heartbeatLimit    = heartbeatInterval + 5*time.Second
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

	checked    bool // the request asked for a checked stream
	serverSent bool // and the server has understood that, unlike etcd
	beating    bool // a heartbeat has come, so silence is a failure
}

// open sends a request for the changes from Since on. Until the response begins, the end of attempt aborts it too.
func (w *watcher) open(loop, attempt context.Context, checked bool) (*watchConn, error) {
	return hedge.Do(attempt, func(attempt context.Context, _ func()) (*watchConn, error) {
		// failOver cannot see the rejection of a checked stream, which is in the body.
		for left := len(w.client.endpointURLs()) - 1; ; left-- {
			conn, err := w.send(loop, attempt, checked)
			if err != nil || !conn.serverSent {
				return conn, err
			}
			if err = conn.await(attempt, conn.readGreeting); err == nil {
				return conn, nil
			}
			conn.close()
			if !IsTemporary(err) || attempt.Err() != nil {
				return nil, err
			}
			w.client.demote(conn.endpoint)
			w.client.closeIdleConnections()
			if left == 0 {
				w.client.reportFailure(err)
				return nil, err
			}
		}
	}, (*watchConn).close)
}

func (w *watcher) send(loop, attempt context.Context, checked bool) (*watchConn, error) {
	p := GetOptions{Recursive: w.Recursive, Hidden: w.Hidden}.params()
	p.Encoding = new(api.GetKeyParamsEncodingBase64) // JSON would replace the bytes that are not UTF-8
	p.Wait, p.WaitIndex = new(true), optionalIndex(w.Since)
	p.Stream, p.Heartbeat = optional(checked || w.Stream), when(checked, heartbeatInterval.String())
	req, err := api.NewGetKeyRequest(anyEndpoint, keyParam(w.key), p)
	if err != nil {
		return nil, err
	}
	if checked {
		addMaxStale(req, watchMaxStale)
		req.Header.Set("Accept", eventStreamType)
		req.Header.Set("X-Witan-Fallback", "poll") // a member that is short of memory rejects such streams first
	} else if w.client.config.AllowStale {
		addMaxStale(req, 0)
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
	return &watchConn{
		watcher: w, resp: resp, body: resp.Body, endpoint: endpoint, loop: loop, cancel: cancel,
		checked: checked, serverSent: isServerSent(resp), beating: isServerSent(resp),
	}, nil
}

func (c *watchConn) incomplete(err error) error {
	return fmt.Errorf("%w from %s: %w", errIncomplete, c.resp.Request.URL.Host, err)
}

func (c *watchConn) close() {
	_ = c.resp.Body.Close()
	c.cancel(nil)
}

// Read implements io.Reader. Only the time in here counts as silence, and not that which the caller's loop takes.
func (c *watchConn) Read(p []byte) (int, error) {
	limit := upgradeAfter
	if c.checked {
		limit = heartbeatLimit
	} else if c.watcher.prefersPoll {
		limit = heartbeatInterval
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
	c.beating = c.beating || c.checked && n > 0 && len(bytes.TrimSpace(p[:n])) == 0
	return n, err
}

// replace returns a request to use instead of c, or an error that ends c. It returns neither if c is to stay.
func (c *watchConn) replace(silence context.Context) (*watchConn, error) {
	if c.beating {
		if !ctxtime.Sleep(silence, pingPatience) {
			return nil, nil // this process was paused, and the heartbeats were waiting
		}
		c.watcher.client.demote(c.endpoint)
		c.watcher.client.closeIdleConnections()
		return nil, fmt.Errorf("nothing has arrived for %s", heartbeatLimit)
	}
	w := c.watcher
	pollSuffices := func() bool { return w.prefersPoll && w.client.isDirect(c.endpoint) }
	for pause := time.Second; silence.Err() == nil && !pollSuffices(); pause = min(2*pause, heartbeatInterval) {
		switch next, err := w.open(c.loop, silence, true); {
		case err == nil && next.serverSent:
			return next, nil
		case err == nil:
			w.prefersPoll = true
			if !pollSuffices() && next.await(silence, next.peek) == nil {
				return next, nil
			}
			next.close()
		case errors.Is(err, ErrHistoryCleared) && w.rereads:
			return nil, err
		case errors.Is(err, ErrHistoryCleared):
			return nil, nil // the poll is the only way to miss nothing
		case !IsTemporary(err):
			ctxtime.Sleep(silence, silenceLimit)
		}
		ctxtime.Sleep(silence, pause)
	}
	return nil, nil
}

// await calls read, which reads the start of the body, with a time limit. After an error, c is of no more use.
func (c *watchConn) await(ctx context.Context, read func() error) error {
	ctx, cancel := context.WithTimeout(ctx, heartbeatLimit)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { c.cancel(nil) })
	err := read()
	if !stop() {
		return c.incomplete(ctx.Err())
	}
	return err
}

// peek waits for the first byte of the body.
func (c *watchConn) peek() error {
	first := make([]byte, 1)
	_, err := io.ReadFull(c.body, first)
	c.body = io.MultiReader(bytes.NewReader(first), c.body)
	return err
}
