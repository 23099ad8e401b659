package workload

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// purgedQueue is the only shared queue whose jobs are cancelled and purged, because a purge can hide the loss of a job.
const purgedQueue = "/queues/purged"

// startQueues starts a queue with maxTries and one without, because recipe claims their jobs in different ways. A queue's
// name is its directory and its route.
func (u *Uses) startQueues(ctx context.Context) {
	limited := &check.Queue{Name: "/queues/limited" + u.driver.suffix, MaxTries: 2, Revivals: map[string]int{}}
	endless, purged := &check.Queue{Name: "/queues/endless" + u.driver.suffix}, &check.Queue{Name: purgedQueue}
	u.queues = []*check.Queue{limited, endless, purged}
	for _, q := range []*check.Queue{limited, endless} {
		u.start(ctx, 1, func(ctx context.Context, c *useClient) { c.push(ctx, q) })
		u.start(ctx, 3, func(ctx context.Context, c *useClient) { c.takeJob(ctx, q) })
	}
	u.start(ctx, 1, func(ctx context.Context, c *useClient) { c.revive(ctx, limited) })
	u.start(ctx, 1, func(ctx context.Context, c *useClient) { c.takeBatch(ctx, limited) })
	u.start(ctx, 1, func(ctx context.Context, c *useClient) { c.takeBatch(ctx, purged, endless) })
	u.start(ctx, 1, func(ctx context.Context, c *useClient) { c.pushAndRemove(ctx, purged) })
	u.start(ctx, 1, followModel)
}

func queueOf(api *client.Client, q *check.Queue) recipe.Queue {
	return recipe.Queue{Client: api, Dir: q.Name, TTL: useTTL, MaxTries: q.MaxTries}
}

// drawDelay returns 0 half of the time.
func (c *useClient) drawDelay() time.Duration {
	return max(0, harness.Between(c.rng, -2*time.Second, 2*time.Second).Truncate(time.Millisecond))
}

func (c *useClient) push(ctx context.Context, q *check.Queue) {
	if c.steps%4 == 0 {
		c.pushBatch(ctx, q)
		return
	}
	s := check.Sent{Value: c.unique(), Call: c.now(), Delay: c.drawDelay()}
	if c.byRoute() {
		a, _ := c.post(ctx, fmt.Sprintf("%s/jobs?delay=%v", q.Name, s.Delay), s.Value, 0, http.StatusCreated)
		s.ID = a.ID
	} else {
		c.call(ctx, func(ctx context.Context, api *client.Client) (err error) {
			s.ID, err = queueOf(api, q).PushAfter(ctx, s.Value, s.Delay)
			return err
		})
	}
	if s.Return = c.now(); s.ID != "" {
		c.count("jobs added")
	}
	c.observe(func() { q.Pushes = append(q.Pushes, s) })
}

// claimByRoute returns a claim and its id, which is "" if it has got none.
func (c *useClient) claimByRoute(ctx context.Context, q *check.Queue, wait bool) (check.Claim, string) {
	target, asked := fmt.Sprint(q.Name, "/claims", claimQuery(q, wait), "&raw=", c.rng.IntN(3) == 0), c.now()
	a, sent := c.post(ctx, target, "", shortestClaim(q), http.StatusCreated, http.StatusNoContent, http.StatusGone)
	return claimOf(q, a, asked, sent), a.ID
}

func claimQuery(q *check.Queue, wait bool) string {
	if q.MaxTries > 0 {
		return fmt.Sprint(waitQuery(wait), "&maxTries=", q.MaxTries)
	}
	return waitQuery(wait)
}

// shortestClaim returns how long a claim lasts at least, unless its worker ends it.
func shortestClaim(q *check.Queue) time.Duration {
	if q.Name == purgedQueue {
		return time.Nanosecond
	}
	return useTTL
}

func claimOf(q *check.Queue, a apiclient.UseAnswer, asked, sent time.Duration) check.Claim {
	h := check.Hold{Lock: q.Name + "/" + a.Job, Token: a.Token, Asked: asked, Kept: sent}
	return check.Claim{Hold: h, Item: check.Item{ID: a.Job, Value: a.Value}, Try: a.Try}
}

// takeJob claims a job, and finishes it, gives it back or sets it aside. Any claim may be finished by its route or by recipe.
func (c *useClient) takeJob(ctx context.Context, q *check.Queue) {
	var claim check.Claim
	var receipt string
	var job *recipe.Job
	var lease *recipe.Lease
	if asked := c.now(); c.byRoute() {
		claim, receipt = c.claimByRoute(ctx, q, c.rng.IntN(4) > 0)
	} else if c.call(ctx, func(ctx context.Context, api *client.Client) (err error) {
		job, err = queueOf(api, q).Pop(ctx)
		return err
	}) {
		claim = check.Claim{Hold: check.Hold{Lock: q.Name + "/" + job.ID, Asked: asked}, Item: check.Item{ID: job.ID, Value: job.Value}, Try: job.Try}
		receipt, lease = job.Receipt(), job.Lease
	}
	if receipt == "" {
		return
	}
	url := q.Name + "/claims/" + receipt
	c.work(ctx, &claim.Hold, url, lease, 6)
	c.count("jobs claimed")
	switch c.rng.IntN(7) {
	case 0, 1:
		if delay := c.drawDelay(); c.giveBack(ctx, url, job, delay) && (q.MaxTries == 0 || claim.Try < q.MaxTries) {
			claim.PutOff = delay
		}
	case 2:
		claim.Finished = history.Unknown // also after ErrLost: recipe may have repeated the write
		if c.call(ctx, func(ctx context.Context, api *client.Client) error { return queueOf(api, q).Ack(ctx, receipt) }) {
			claim.Finished = history.OK
		}
	case 3:
		if claim.SetAside = c.delete(ctx, url+"?fail=torture") == history.OK; claim.SetAside {
			c.driver.Report.Count("jobs set aside", 1)
		}
	default:
		claim.Finished = c.delete(ctx, url)
	}
	c.recordClaim(q, claim)
}

func (c *useClient) recordClaim(q *check.Queue, claim check.Claim) {
	switch claim.Finished {
	case history.OK:
		c.driver.Report.Count("jobs finished", 1)
	case history.Fail:
		c.driver.Report.Count("jobs finished too late", 1)
	default:
	}
	c.observe(func() { q.Claims = append(q.Claims, claim) })
}

// giveBack ends the claim at url, or that of job if it is not nil, and reports whether that was acknowledged.
func (c *useClient) giveBack(ctx context.Context, url string, job *recipe.Job, delay time.Duration) bool {
	if job == nil {
		return c.delete(ctx, fmt.Sprint(url, "?retry=", delay)) == history.OK
	}
	return c.call(ctx, func(ctx context.Context, _ *client.Client) error {
		_, err := job.FailAfter(ctx, delay)
		return err
	})
}

// revive retries the oldest failed job.
func (c *useClient) revive(ctx context.Context, q *check.Queue) {
	failed := c.send(ctx, http.MethodGet, q.Name+"/failed?limit=1", http.StatusOK).Jobs
	if len(failed) == 0 {
		return
	}
	id := failed[0].ID
	c.observe(func() { q.Revivals[id]++ })
	if c.byRoute() {
		if a, _ := c.post(ctx, q.Name+"/failed/"+id+"/retry", "", 0, http.StatusOK, http.StatusNotFound); a.Status != http.StatusOK {
			return
		}
	} else if !c.call(ctx, func(ctx context.Context, api *client.Client) error { return queueOf(api, q).Retry(ctx, id) }) {
		return
	}
	c.count("jobs revived")
}

// pushAndRemove adds jobs. While workers may take them, it cancels a job from the listing or purges the queue.
func (c *useClient) pushAndRemove(ctx context.Context, q *check.Queue) {
	c.pushBatch(ctx, q)
	jobs := c.send(ctx, http.MethodGet, q.Name+"/jobs", http.StatusOK).Jobs
	if len(jobs) == 0 || harness.Sleep(ctx, c.drawDelay()/4) != nil {
		return
	}
	r, target, what := check.Removal{Call: c.now()}, q.Name+"?all=true", "purges"
	if c.rng.IntN(3) > 0 {
		r.ID = jobs[c.rng.IntN(len(jobs))].ID
		target, what = q.Name+"/jobs/"+r.ID, "jobs cancelled"
	}
	r.Outcome = c.delete(ctx, target)
	if r.Return = c.now(); r.Outcome == history.OK {
		c.driver.Report.Count(what, 1)
	}
	c.observe(func() { q.Removals = append(q.Removals, r) })
}

// drainQueue finishes jobs while it gets any. It returns nil if each job that is due has a claim then.
func (c *useClient) drainQueue(ctx context.Context, q *check.Queue) error {
	for {
		claim, receipt := c.claimByRoute(ctx, q, false)
		if receipt == "" {
			break
		}
		claim.Holder, claim.TTL, claim.From, claim.Ended = c.id, useTTL, c.now(), c.now()
		claim.Finished = c.delete(ctx, q.Name+"/claims/"+receipt)
		c.recordClaim(q, claim)
	}
	l, err := c.connection().List(ctx, q.Name, true)
	if err != nil {
		c.moveOn()
		return err
	}
	claims := itemsIn(l, q.Name+"/claims")
	for _, job := range itemsIn(l, q.Name+"/jobs") {
		if !slices.ContainsFunc(claims, func(claim check.Item) bool { return claim.ID == job.ID }) {
			return fmt.Errorf("%s does not hand out %+v", q.Name, job)
		}
	}
	return nil
}
