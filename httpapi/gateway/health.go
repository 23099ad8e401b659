package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"
)

const (
	// defaultHealthTimeout is above what a member may take to find out (contract §4.5).
	defaultHealthTimeout = 2 * time.Second

	// maxMissed is how often in a row a member must have said nothing before
	// writes that wait for it are ended, while another is well. If none is,
	// everything waits for more of them: a short pause of a lone member should
	// cost time and nothing else.
	maxMissed, maxMissedWithoutFallback = 2, 5
)

// errUnhealthy says that a member has answered, and that it has no quorum.
var errUnhealthy = errors.New("the member is not healthy")

// healthState is what is known of a member's health.
type healthState struct {
	err    error // nil if it is well
	missed int   // looks in a row without any answer
}

// healthLoop looks after the members until ctx ends. One that can be reached
// and has lost the others answers reads from the past and writes with an error;
// one that hangs answers nothing, and connecting to it goes well all the same.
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

// checkHealth asks all members how they are. Those that are not well go to the
// end of the line if another is, and what waits for them is ended.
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

// probeAll asks members for their health, all at once.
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

// probe returns nil if a member is well.
func (g *Gateway) probe(ctx context.Context, member url.URL) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(g.config.healthTimeout, defaultHealthTimeout))
	defer cancel()
	member.Path = "/health"
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, member.String(), nil)
	if err != nil {
		return err
	}
	resp, err := g.client.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if _, err := io.Copy(io.Discard, http.MaxBytesReader(nil, resp.Body, maxAnswerBytes)); err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%w: %s", errUnhealthy, resp.Status)
	}
	return nil
}
