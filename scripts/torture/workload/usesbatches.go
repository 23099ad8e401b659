package workload

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// jobsAtOnce is the size of a batch.
const jobsAtOnce = 3

// jobsBody and idsBody return the JSON of a batch, whose texts need no escapes.
func jobsBody(values []string) string {
	return `{"jobs":[{"value":"` + strings.Join(values, `"},{"value":"`) + `"}]}`
}

func idsBody(receipts []string) string { return `{"ids":["` + strings.Join(receipts, `","`) + `"]}` }

func (c *useClient) uniques(n int) (values []string) {
	for range n {
		values = append(values, c.unique())
	}
	return values
}

// pushBatch adds several jobs, unless the queue is long.
func (c *useClient) pushBatch(ctx context.Context, q *check.Queue) {
	values, call, delay := c.uniques(jobsAtOnce), c.now(), c.drawDelay()
	target := fmt.Sprintf("%s/batch/jobs?delay=%v&maxDepth=%d", q.Name, delay, 3*jobsAtOnce)
	a, _ := c.post(ctx, target, jobsBody(values), 0, http.StatusCreated, http.StatusConflict)
	for i, value := range values {
		s := check.Sent{Value: value, Call: call, Return: c.now(), Delay: delay}
		if i < len(a.Jobs) {
			s.ID = a.Jobs[i].ID
		}
		c.observe(func() { q.Pushes = append(q.Pushes, s) })
	}
	c.driver.Report.Count("jobs added in batches", len(a.Jobs))
}

// takeBatch claims jobs of the first queue that has any, renews the claims and finishes them, with one request each.
func (c *useClient) takeBatch(ctx context.Context, queues ...*check.Queue) {
	q, asked := queues[0], c.now()
	target := fmt.Sprint(q.Name, "/batch/claims", claimQuery(q, true), "&count=", jobsAtOnce)
	for _, other := range queues[1:] {
		target += "&also=" + path.Base(other.Name)
	}
	a, sent := c.post(ctx, target, "", shortestClaim(q), http.StatusCreated, http.StatusNoContent, http.StatusGone)
	if len(a.Claims) == 0 {
		return
	}
	for _, other := range queues[1:] {
		if a.Claims[0].Queue == path.Base(other.Name) {
			q = other
			c.driver.Report.Count("jobs claimed by also", len(a.Claims))
		}
	}
	var receipts []string
	for _, granted := range a.Claims {
		receipts = append(receipts, granted.ID)
	}
	from := c.now()
	if c.rng.IntN(6) == 0 {
		_ = harness.Sleep(ctx, useTTL)
	}
	_ = harness.Sleep(ctx, harness.Between(c.rng, 10*time.Millisecond, 600*time.Millisecond))
	kept := c.now()
	renewed := c.sendBody(ctx, http.MethodPost, q.Name+"/batch/renew", idsBody(receipts), http.StatusOK)
	ended := c.now()
	finished, _ := c.post(ctx, q.Name+"/batch/finish", idsBody(receipts), 0, http.StatusOK)
	for _, granted := range a.Claims {
		claim := claimOf(q, granted, asked, sent)
		claim.Holder, claim.TTL, claim.From, claim.Ended, claim.Finished = c.id, useTTL, from, ended, outcomeOf(finished)
		if renewed.Status != 0 && !slices.Contains(renewed.Lost, granted.ID) {
			claim.Kept = kept
		}
		if slices.Contains(finished.Lost, granted.ID) {
			claim.Finished = history.Fail
		}
		c.recordClaim(q, claim)
	}
	c.driver.Report.Count("jobs claimed in batches", len(a.Claims))
}
