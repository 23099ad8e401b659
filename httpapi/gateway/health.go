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

	// silences is how often in a row a member must have said nothing before
	// writes that wait for it are ended, while another is well. If none is,
	// everything waits for more of them: a short pause of a lone member should
	// cost time and nothing else.
	silences, silencesOfAll = 2, 5
)

// errUnwell says that a member has answered, and that it has no quorum.
var errUnwell = errors.New("the member is not healthy")

// condition is what is known of a member's health.
type condition struct {
	err    error // nil if it is well
	silent int   // looks in a row without any answer
}

// keepHealthy looks after the members until ctx ends. One that can be reached
// and has lost the others answers reads from the past and writes with an error;
// one that hangs answers nothing, and connecting to it goes well all the same.
func (g *Gateway) keepHealthy(ctx context.Context) {
	known := map[url.URL]condition{}
	for ctx.Err() == nil {
		pause := max(g.config.FailureWait, hurry)
		for _, c := range known {
			if 0 < c.silent && c.silent < silencesOfAll {
				pause = hurry
			}
		}
		rest(ctx, g.unsure, pause)
		known = g.checkHealth(ctx, known)
	}
}

// checkHealth asks all members how they are. Those that are not well go to the
// end of the line if another is, and what waits for them is ended.
func (g *Gateway) checkHealth(ctx context.Context, before map[url.URL]condition) map[url.URL]condition {
	members := g.line.candidates()
	now := g.ask(ctx, members)
	if ctx.Err() != nil {
		return before
	}
	unhealthy := 0
	for _, member := range members {
		c := now[member]
		if c.silent > 0 {
			c.silent += before[member].silent
			now[member] = c
		}
		g.logChange(member, before[member].err, c.err)
		if c.err != nil {
			unhealthy++
		}
	}
	g.unhealthy.Store(int64(unhealthy))
	anyWell := unhealthy < len(members)
	for _, member := range members {
		c := now[member]
		switch {
		case c.err == nil:
		case anyWell:
			g.line.fail(member)
			g.inflight.giveUp(member, c.silent >= silences)
		case c.silent >= silencesOfAll:
			g.inflight.giveUp(member, true)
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

// ask asks members for their health, all at once.
func (g *Gateway) ask(ctx context.Context, members []url.URL) map[url.URL]condition {
	all := make(map[url.URL]condition, len(members))
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, member := range members {
		asking.Go(func() {
			c := condition{err: g.health(ctx, member)}
			if c.err != nil && !errors.Is(c.err, errUnwell) {
				c.silent = 1
			}
			mu.Lock()
			defer mu.Unlock()
			all[member] = c
		})
	}
	asking.Wait()
	return all
}

// health returns nil if a member is well.
func (g *Gateway) health(ctx context.Context, member url.URL) error {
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
		return fmt.Errorf("%w: %s", errUnwell, resp.Status)
	}
	return nil
}
