package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	useTTL  = 2 * time.Second // of holders, waiters and claims
	useWait = time.Second     // the longest that a request asks to wait

	useTimeout = useWait + DefaultTimeout // of a request
	maxCopies  = 6                        // of a POST; far less time passes than a member remembers its key

	gatewayOneIn = 4  // of the connections
	deathOneIn   = 25 // of the requests for a lock, a leadership or jobs
)

// useClient is a client of the Uses workload. It talks to one member at a time, and moves to the next when a request fails.
// Some of its connections go to the gateway instead. It is not safe for concurrent use.
type useClient struct {
	*Uses
	id        int
	rng       *rand.Rand
	steps     int
	values    int // generated so far
	member    int
	http      *apiclient.Client // nil while disconnected
	transport *apiclient.LossyTransport
}

func (u *Uses) newClient() *useClient {
	u.clients++
	d, id := u.driver, firstUsesID+u.clients
	c := &useClient{Uses: u, id: id, rng: d.Rand(uint64(id)), member: d.Endpoints.Next(id % d.Endpoints.Len())}
	c.transport = d.Endpoints.NewLossyTransport(d.Endpoints.URL(c.member), DefaultTimeout, func() { d.Report.Count("responses dropped for recipe", 1) })
	return c
}

func (c *useClient) now() time.Duration { return c.driver.Now() }

// unique returns a text that no other call returns, also in other rounds.
func (c *useClient) unique() string {
	c.values++
	return fmt.Sprintf("%x.%d.%d", c.driver.Config.Seed, c.id, c.values)
}

// byRoute reports whether the present step uses the HTTP routes. Every third uses recipe.
func (c *useClient) byRoute() bool { return (c.id+c.steps)%3 != 0 }

// count counts a success of the present step.
func (c *useClient) count(what string) {
	if !c.byRoute() {
		what += " by recipe"
	}
	c.driver.Report.Count(what, 1)
}

func (c *useClient) close() {
	c.disconnect()
	c.transport.CloseIdleConnections()
}

func (c *useClient) disconnect() {
	if c.http != nil {
		c.http.Close()
		c.http = nil
	}
}

func (c *useClient) connection() *apiclient.Client {
	if c.http == nil {
		c.http = c.driver.Endpoints.NewClient(cmp.Or(c.drawGateway(), c.driver.Endpoints.URL(c.member)), useTimeout)
	}
	return c.http
}

// drawGateway returns the URL of the gateway now and then, and otherwise "".
func (c *useClient) drawGateway() string {
	if c.rng.IntN(gatewayOneIn) > 0 {
		return ""
	}
	return c.driver.Endpoints.Gateway
}

// moveOn makes the next request go to the next member.
func (c *useClient) moveOn() {
	c.disconnect()
	c.member = c.driver.Endpoints.Next(c.member)
}

// exchange sends r. The status of the result is 0 if the outcome is unknown, and else one of those expected.
func (u *Uses) exchange(ctx context.Context, conn *apiclient.Client, r apiclient.UseRequest, expected []int) apiclient.UseAnswer {
	a, err := conn.Use(ctx, r)
	outcome := history.Fail
	switch {
	case err != nil || a.Status >= http.StatusInternalServerError || a.Status == http.StatusTooManyRequests:
		a, outcome = apiclient.UseAnswer{}, history.Unknown
	case !slices.Contains(expected, a.Status):
		u.driver.Report.Violatef("status", "at %v %s answered %+v with %d: %s", u.driver.Now(), conn.Base, r, a.Status, a.Cause)
		a = apiclient.UseAnswer{}
	case a.Status < http.StatusBadRequest:
		outcome = history.OK
	}
	if a.Status != 0 && conn.Base == u.driver.Endpoints.Gateway {
		u.observe(func() { u.forwarded++ })
	}
	u.observe(func() { u.outcomes = append(u.outcomes, outcome) })
	return a
}

// send makes one attempt at a request without a body. See exchange for the result.
func (c *useClient) send(ctx context.Context, method, path string, expected ...int) apiclient.UseAnswer {
	return c.sendBody(ctx, method, path, "", expected...)
}

func (c *useClient) sendBody(ctx context.Context, method, path, body string, expected ...int) apiclient.UseAnswer {
	a := c.exchange(ctx, c.connection(), apiclient.UseRequest{Method: method, Path: path, Body: body}, expected)
	if a.Status == 0 {
		c.moveOn()
	}
	return a
}

// post is repeat for a POST.
func (c *useClient) post(ctx context.Context, path, body string, ttl time.Duration, expected ...int) (a apiclient.UseAnswer, sent time.Duration) {
	return c.repeat(ctx, apiclient.UseRequest{Method: http.MethodPost, Path: path, Body: body}, ttl, expected...)
}

// delete sends a DELETE of a queue's route: half of the time by repeat, and otherwise once.
func (c *useClient) delete(ctx context.Context, path string) history.Outcome {
	if c.rng.IntN(2) == 0 {
		return outcomeOf(c.send(ctx, http.MethodDelete, path, http.StatusOK, http.StatusNotFound))
	}
	a, _ := c.repeat(ctx, apiclient.UseRequest{Method: http.MethodDelete, Path: path}, 0, http.StatusOK, http.StatusNotFound)
	return outcomeOf(a)
}

func outcomeOf(a apiclient.UseAnswer) history.Outcome {
	switch {
	case a.Status == 0:
		return history.Unknown
	case a.Status < http.StatusBadRequest:
		return history.OK
	}
	return history.Fail
}

// copyOf returns what all copies of a request must agree on.
func copyOf(a apiclient.UseAnswer) check.Copy {
	c := check.Copy{Status: a.Status, ID: a.ID + strings.Join(a.Lost, " "), Token: a.Token}
	for _, job := range a.Jobs {
		c.ID += " " + job.ID
	}
	for _, claim := range a.Claims {
		c.Claims = append(c.Claims, claim.ID)
	}
	return c
}

// repeat sends r with an Idempotency-Key to one member after another, until one answers. It returns that answer, and
// when that copy was sent. ttl is that of what the request takes, if anything.
//
// Half of the requests lose their first response on purpose. The client ignores it, or hangs up, or repeats the request
// while the first copy still runs. check.Repeats sees the answers to all copies. Now and then the client dies
// while it asks for something: the connection stays open, and nobody renews or ends what is granted.
func (c *useClient) repeat(ctx context.Context, r apiclient.UseRequest, ttl time.Duration, expected ...int) (a apiclient.UseAnswer, sent time.Duration) {
	r.Key = c.unique()
	p := &check.Post{Path: r.Path, Key: r.Key, TTL: ttl}
	c.observe(func() { c.posts = append(c.posts, p) })
	prepare := func() func(context.Context) apiclient.UseAnswer {
		conn, member, call := c.connection(), c.member, c.now()
		sent = call
		return func(ctx context.Context) apiclient.UseAnswer {
			a := c.exchange(ctx, conn, r, expected)
			if answered := copyOf(a); a.Status != 0 {
				answered.Member, answered.Call, answered.Return = member, call, c.now()
				c.observe(func() { p.Copies = append(p.Copies, answered) })
			}
			return a
		}
	}
	if ttl > 0 && c.steps > 1 && c.rng.IntN(deathOneIn) == 0 { // drain takes no steps, and a short run needs the first
		c.abandon(ctx, prepare())
		c.driver.Report.Count("clients died", 1)
		return a, sent
	}
	if c.rng.IntN(2) == 0 {
		c.lose(ctx, prepare())
		c.driver.Report.Count("repeats on purpose", 1)
	}
	for copies := 1; ; copies++ {
		if a = prepare()(ctx); a.Status != 0 {
			return a, sent
		}
		pause := c.driver.redialPause() + minRedialPause<<copies // handshakes must not starve members that are starting
		if c.moveOn(); copies == maxCopies || harness.Sleep(ctx, pause) != nil {
			return a, sent
		}
		c.driver.Report.Count("repeats after a fault", 1)
	}
}

// lose sends a request on the present connection, makes no use of its response, and moves on.
func (c *useClient) lose(ctx context.Context, send func(context.Context) apiclient.UseAnswer) {
	patience := 100 * time.Microsecond << c.rng.IntN(13) // from less than a write takes to half of useWait
	switch c.rng.IntN(4) {
	case 0:
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		send(ctx)
	case 1:
		c.abandon(ctx, send)
		_ = harness.Sleep(ctx, patience-100*time.Microsecond)
	default:
		send(ctx)
		_ = harness.Sleep(ctx, time.Millisecond) // or in simulated time the repeat would not count as later
	}
	c.moveOn()
}

// abandon leaves the present connection to a request, and does not wait for the response.
func (c *useClient) abandon(ctx context.Context, send func(context.Context) apiclient.UseAnswer) {
	conn := c.http
	c.http = nil
	c.done.Go(func() {
		defer conn.Close()
		send(ctx)
	})
}

// call calls a recipe with a Go client that begins at the client's member, and reports whether it has succeeded.
func (c *useClient) call(ctx context.Context, do func(context.Context, *client.Client) error) bool {
	var urls []string
	if gateway := c.drawGateway(); gateway != "" {
		urls = append(urls, gateway)
	}
	for i, all := 0, c.driver.Endpoints; i < all.Len(); i++ {
		if url := all.URL((c.member + i) % all.Len()); url != "" {
			urls = append(urls, url)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, useTimeout)
	defer cancel()
	err := do(ctx, c.transport.GoClient(urls))
	outcome := history.OK
	if _, late := errors.AsType[*recipe.IncompleteError](err); late || errors.Is(err, recipe.ErrLocked) || errors.Is(err, recipe.ErrEmpty) {
		outcome = history.Fail
	} else if err != nil {
		outcome = history.Unknown
		c.moveOn()
	}
	c.observe(func() { c.outcomes = append(c.outcomes, outcome) })
	return err == nil
}

// waitQuery returns the parameters of a request that takes something, and may wait for it.
func waitQuery(wait bool) string {
	if wait {
		return fmt.Sprintf("?ttl=%v&wait=true&timeout=%v", useTTL, useWait)
	}
	return fmt.Sprintf("?ttl=%v", useTTL)
}

// work holds what was just granted for a while, up to the moment at which the caller ends it. A route's grant has a url,
// and a recipe's has a lease. One holder in oneIn stalls for longer than the TTL.
func (c *useClient) work(ctx context.Context, h *check.Hold, url string, lease *recipe.Lease, oneIn int) {
	h.Holder, h.TTL, h.From = c.id, useTTL, c.now()
	if lease != nil {
		h.Token = lease.Token()
	}
	c.observe(func() { c.newest[h.Lock] = max(c.newest[h.Lock], h.Token) })
	_ = harness.Sleep(ctx, harness.Between(c.rng, 10*time.Millisecond, 600*time.Millisecond))
	if lease != nil {
		h.Kept = c.now() + time.Until(lease.Deadline()) - useTTL
		lease.Detach()
	} else if sent := c.now(); c.rng.IntN(3) == 0 && c.send(ctx, http.MethodPut, url, http.StatusOK, http.StatusNotFound).Status == http.StatusOK {
		h.Kept = sent
	}
	if c.rng.IntN(oneIn) == 0 {
		c.stall(ctx, h)
	}
	h.Ended = c.now()
}

// stall returns when the TTL is over and a successor has come, whom a stale holder could harm. It gives up after a while.
func (c *useClient) stall(ctx context.Context, h *check.Hold) {
	_ = harness.Sleep(ctx, h.Kept+useTTL-c.now())
	for succeeded := false; !succeeded && c.now() < h.From+3*useTTL && harness.Sleep(ctx, 50*time.Millisecond) == nil; {
		c.observe(func() { succeeded = c.newest[h.Lock] > h.Token })
	}
}
