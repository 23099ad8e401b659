package client

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// A member that is frozen, or cut off by the network, keeps its connections
// open and sends nothing, just like one that has nothing to report. Probes tell
// the two apart.
const (
	// pingInterval is the time between two pings of an endpoint on which requests wait.
	pingInterval = 400 * time.Millisecond
	// pingPatience is how long a ping may take before the other endpoints are pinged too.
	pingPatience = 400 * time.Millisecond

	// pingPath costs a member nothing and is exempt from its limits. etcd has it too.
	pingPath = "/version"
	// healthPath also needs a quorum. A member that lacks space still serves reads and watches.
	healthPath = "/health?exclude=NOSPACE"
)

// ProbeUserAgent is the User-Agent of the requests by which a client checks on a member.
const ProbeUserAgent = "witan-client-probe"

// probe returns the status with which an endpoint responds at a public path.
func (c *Client) probe(ctx context.Context, endpoint *url.URL, path string) (status int, _ error) {
	req, err := unixsocket.NewGet(ctx, endpoint, path)
	if err != nil {
		return 0, err
	}
	req.Header.Set("User-Agent", ProbeUserAgent)
	resp, err := c.config.Transport.RoundTrip(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode, err
}

// responds reports whether an endpoint responds to a probe within Timeout; for
// healthPath, that it is healthy.
func (c *Client) responds(ctx context.Context, endpoint *url.URL, path string) bool {
	ctx, cancel := context.WithTimeout(ctx, c.config.Timeout)
	defer cancel()
	status, err := c.probe(ctx, endpoint, path)
	return err == nil && (path != healthPath || status < http.StatusInternalServerError)
}

// monitors has one monitor for each endpoint on which requests wait, so that
// any number of watches cost one ping per interval.
type monitors struct {
	mu         sync.Mutex
	byEndpoint map[*url.URL]*monitor
}

type monitor struct {
	ctx     context.Context // ends with a stall, or with the last waiter
	cancel  context.CancelCauseFunc
	waiters int
}

// onStall calls abort if the endpoint stalls before stop is called. An endpoint
// has stalled when it leaves a ping unanswered while another answers one, so a
// slow network or a pause of this process is no stall.
func (c *Client) onStall(endpoint *url.URL, abort context.CancelCauseFunc) (stop func()) {
	if len(c.endpointURLs()) < 2 {
		return func() {}
	}
	stopped := make(chan struct{})
	timer := time.AfterFunc(pingInterval, func() { // most requests are over before
		m := c.joinMonitor(endpoint)
		defer c.leaveMonitor(endpoint, m)
		select {
		case <-m.ctx.Done():
			abort(context.Cause(m.ctx))
		case <-stopped:
		}
	})
	return func() {
		timer.Stop()
		close(stopped)
	}
}

func (c *Client) joinMonitor(endpoint *url.URL) *monitor {
	c.monitors.mu.Lock()
	defer c.monitors.mu.Unlock()
	m := c.monitors.byEndpoint[endpoint]
	if m == nil || m.ctx.Err() != nil {
		m = &monitor{}
		m.ctx, m.cancel = context.WithCancelCause(context.Background())
		c.monitors.byEndpoint[endpoint] = m
		go func() { m.cancel(c.awaitStall(m.ctx, endpoint)) }()
	}
	m.waiters++
	return m
}

func (c *Client) leaveMonitor(endpoint *url.URL, m *monitor) {
	c.monitors.mu.Lock()
	defer c.monitors.mu.Unlock()
	if m.waiters--; m.waiters > 0 {
		return
	}
	m.cancel(nil)
	if c.monitors.byEndpoint[endpoint] == m {
		delete(c.monitors.byEndpoint, endpoint)
	}
}

// awaitStall pings an endpoint until it stalls or ctx ends.
func (c *Client) awaitStall(ctx context.Context, endpoint *url.URL) error {
	for {
		if other := c.outrunBy(ctx, endpoint); other != nil {
			c.demote(endpoint)
			c.promote(other)
			return fmt.Errorf("%s has stopped responding", endpoint)
		}
		if !ctxtime.Sleep(ctx, pingInterval) {
			return ctx.Err()
		}
	}
}

// outrunBy pings an endpoint. If that takes too long it pings the others, and
// returns the one that responds first. Otherwise it returns nil.
func (c *Client) outrunBy(ctx context.Context, endpoint *url.URL) *url.URL {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	others := slices.DeleteFunc(slices.Clone(c.endpointURLs()), func(u *url.URL) bool { return *u == *endpoint })
	first := make(chan *url.URL, 1+len(others))
	go func() {
		// An error is a response: a member that rejects connections ends its requests itself.
		_, _ = c.probe(ctx, endpoint, pingPath)
		first <- nil
	}()
	defer time.AfterFunc(pingPatience, func() {
		for _, other := range others {
			go c.enterRace(ctx, other, first)
		}
	}).Stop()
	return <-first
}

// enterRace pings an endpoint until it serves, and then sends it to first.
func (c *Client) enterRace(ctx context.Context, endpoint *url.URL, first chan<- *url.URL) {
	for pause := pingInterval; ; pause = min(2*pause, maxBackoff) {
		if status, err := c.probe(ctx, endpoint, pingPath); err == nil && status < http.StatusInternalServerError {
			first <- endpoint
			return
		}
		if !ctxtime.Sleep(ctx, pause) {
			return
		}
	}
}
