package workload

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

const (
	barrierCount = 3
	// barrierPeriod is how often the waiters move on to a new barrier, where no earlier request can count.
	barrierPeriod = 3 * time.Second
)

// meet waits at the barrier of the present period, and then until the next period.
func meet(ctx context.Context, c *useClient) {
	period := c.now() / barrierPeriod
	w := check.Wait{Barrier: fmt.Sprint("/barriers/", int64(period)), Client: c.id, Call: c.now()}
	if c.byRoute() {
		a, _ := c.post(ctx, fmt.Sprintf("%s?count=%d&name=%d&ttl=%v&timeout=%v", w.Barrier, barrierCount, c.id, useTTL, useWait), "", 0, http.StatusOK, http.StatusConflict)
		w.Passed = a.Status == http.StatusOK
	} else {
		w.Passed = c.call(ctx, func(ctx context.Context, api *client.Client) error {
			b := recipe.CyclicBarrier{Client: api, Dir: w.Barrier, Count: barrierCount, TTL: useTTL, Name: fmt.Sprint(c.id)}
			return b.WaitUntil(ctx, time.Now().Add(useWait))
		})
	}
	if w.Return = c.now(); w.Passed {
		c.count("barriers passed")
	}
	c.observe(func() { c.waits = append(c.waits, w) })
	_ = harness.Sleep(ctx, (period+1)*barrierPeriod-c.now())
}
