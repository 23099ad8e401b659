package gateway

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/util/unixsocket"
)

const (
	// defaultHealthTimeout is longer than a member's own timeout for /health (docs/internals/v2-contract.md §4.5).
	defaultHealthTimeout = 2 * time.Second

	// maxMissed is how many health checks in a row a member must miss before its writes
	// are aborted. If no member is healthy, nothing is aborted before maxMissedWithoutFallback: a
	// short pause of the only member should just cause a delay.
	maxMissed, maxMissedWithoutFallback = 2, 5
)

// errUnhealthy means that a member has responded to /health with an error status.
var errUnhealthy = errors.New("the member is not healthy")

// healthState is the result of the recent health checks of a member.
type healthState struct {
	err    error // nil if it is healthy
	missed int   // consecutive checks without a response
}

// healthLoop checks the members' health until ctx ends. It detects two failures in which connecting
// still succeeds: a member without a quorum, which serves stale reads and fails writes, and a
// member that hangs.
func (g *Gateway) healthLoop(ctx context.Context) {
	known := map[url.URL]healthState{}
	for ctx.Err() == nil {
		pause := max(g.config.FailureWait, minInterval)
		for _, c := range known {
			if 0 < c.missed && c.missed < maxMissedWithoutFallback {
				pause = minInterval
			}
		}
		awaitNextRound(ctx, g.healthWanted, pause)
		known = g.checkHealth(ctx, known)
	}
}

// checkHealth runs one round of health checks and returns the new states. If any member is healthy,
// the unhealthy ones move to the end of the list and their requests are aborted; see maxMissed.
func (g *Gateway) checkHealth(ctx context.Context, before map[url.URL]healthState) map[url.URL]healthState {
	members := g.endpoints.candidates()
	now := g.probeAll(ctx, members)
	if ctx.Err() != nil {
		return before
	}
	unhealthy := 0
	for _, member := range members {
		c := now[member]
		if c.missed > 0 {
			c.missed += before[member].missed
			now[member] = c
		}
		g.logChange(member, before[member].err, c.err)
		if c.err != nil {
			unhealthy++
		}
	}
	g.unhealthy.Store(int64(unhealthy))
	anyHealthy := unhealthy < len(members)
	for _, member := range members {
		c := now[member]
		switch {
		case c.err == nil:
		case anyHealthy:
			g.endpoints.fail(member)
			g.inflight.abort(member, c.missed >= maxMissed)
		case c.missed >= maxMissedWithoutFallback:
			g.inflight.abort(member, true)
		}
	}
	return now
}

func (g *Gateway) logChange(member url.URL, before, now error) {
	switch {
	case before == nil && now != nil:
		g.log.Warn().Err(now).Str("member", member.String()).Msg("a member is not healthy")
	case before != nil && now == nil:
		g.log.Info().Str("member", member.String()).Msg("a member is healthy again")
	}
}

// probeAll probes the members concurrently.
func (g *Gateway) probeAll(ctx context.Context, members []url.URL) map[url.URL]healthState {
	all := make(map[url.URL]healthState, len(members))
	var mu sync.Mutex
	var probes sync.WaitGroup
	for _, member := range members {
		probes.Go(func() {
			c := healthState{err: g.probe(ctx, member)}
			if c.err != nil && !errors.Is(c.err, errUnhealthy) {
				c.missed = 1
			}
			mu.Lock()
			defer mu.Unlock()
			all[member] = c
		})
	}
	probes.Wait()
	return all
}

// probe returns nil if a member responds to /health with 200, or has only the alarm NOSPACE. All members
// share that alarm, and serve everything but the puts of v3.
func (g *Gateway) probe(ctx context.Context, member url.URL) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(g.config.healthTimeout, defaultHealthTimeout))
	defer cancel()
	req, err := unixsocket.NewGet(ctx, &member, "/health")
	if err != nil {
		return err
	}
	resp, err := g.client.Do(req)
	if advised := certificateError(err); advised != nil {
		return advised
	}
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(http.MaxBytesReader(nil, resp.Body, maxResponseBytes))
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK && !bytes.Contains(body, []byte(`"ALARM NOSPACE"`)) {
		return fmt.Errorf("%w: %s", errUnhealthy, resp.Status)
	}
	return nil
}
