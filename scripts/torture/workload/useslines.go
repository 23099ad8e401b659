package workload

import (
	"context"
	"fmt"
	"net/http"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// line is a lock or an election. Its directory is also its route.
type line struct {
	dir      string
	limit    int
	election bool
}

func (u *Uses) startLines(ctx context.Context) {
	election := line{"/elections/one" + u.driver.suffix, 1, true}
	for _, l := range []line{{"/locks/one" + u.driver.suffix, 1, false}, {"/locks/two" + u.driver.suffix, 2, false}, election} {
		u.start(ctx, l.limit+2, l.contend)
	}
	u.start(ctx, 1, election.lookUpLeader)
}

// contend tries to become a holder, and to stay one for a while.
func (l line) contend(ctx context.Context, c *useClient) {
	h, value, wait := check.Hold{Lock: l.dir, Limit: l.limit, Asked: c.now()}, c.unique(), c.rng.IntN(4) > 0
	var url string
	var lease *recipe.Lease
	if c.byRoute() {
		path := l.dir + waitQuery(wait)
		if !l.election {
			path += fmt.Sprint("&limit=", l.limit)
		}
		a, sent := c.post(ctx, path, value, useTTL, http.StatusCreated, http.StatusConflict, http.StatusGone)
		if a.Status != http.StatusCreated {
			return
		}
		url, h.Token, h.Kept = l.dir+"/"+a.ID, a.Token, sent
	} else if !c.call(ctx, func(ctx context.Context, api *client.Client) (err error) {
		switch s := (recipe.Semaphore{Client: api, Dir: l.dir, Limit: l.limit, TTL: useTTL, Value: value}); {
		case l.election:
			lease, err = recipe.Election{Client: api, Dir: l.dir, TTL: useTTL}.Campaign(ctx, value)
		case wait:
			lease, err = s.Acquire(ctx)
		default:
			lease, err = s.TryAcquire(ctx)
		}
		return err
	}) {
		return
	}
	c.work(ctx, &h, url, lease, 15)
	c.count("lines held")
	c.observe(func() { c.holds = append(c.holds, h) })
	if lease != nil {
		c.call(ctx, func(ctx context.Context, _ *client.Client) error { return lease.Release(ctx) })
	} else {
		c.send(ctx, http.MethodDelete, url, http.StatusOK, http.StatusNotFound)
	}
}

func (l line) lookUpLeader(ctx context.Context, c *useClient) {
	h := check.Hold{Lock: l.dir, Holder: c.id, Asked: c.now(), Seen: true}
	if !c.byRoute() {
		c.call(ctx, func(ctx context.Context, api *client.Client) error {
			leader, err := recipe.Election{Client: api, Dir: l.dir}.Leader(ctx)
			h.Token = leader.Token
			return err
		})
	} else if a := c.send(ctx, http.MethodGet, l.dir, http.StatusOK); a.Leader != nil {
		h.Token = a.Leader.Token
	}
	if h.From = c.now(); h.Token != 0 {
		c.count("leaders seen")
		c.observe(func() { c.holds = append(c.holds, h) })
	}
}
