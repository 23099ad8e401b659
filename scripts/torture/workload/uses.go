package workload

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// useDirs are the top-level directories of the Uses workload. The members choose the keys there, so the general checks
// leave them out.
var useDirs = []string{"locks", "elections", "barriers", "queues", "topics"}

// recorded reports whether the history has every write of a key.
func recorded(key string) bool { return !slices.Contains(useDirs, history.Segment(key)) }

// Uses is the workload of locks, elections, barriers, queues and topics. Each client changes between their HTTP routes and
// the package recipe, on the same names.
type Uses struct {
	workers
	driver  *Driver
	drift   float64
	clients int // so far

	mu        sync.Mutex // guards the observations below until Stop
	outcomes  []history.Outcome
	forwarded int // responses of members that came through the gateway
	posts     []*check.Post
	holds     []check.Hold
	newest    map[string]uint64 // the highest token that was granted, by lock or job
	waits     []check.Wait
	queues    []*check.Queue
	topic     check.Topic
	readers   []*topicReader
}

// StartUses starts the Uses workload, unless the run is without it. Check verifies its results. drift is the fraction by which
// the members' monotonic clocks may be wrong; unless it is 0, their wall clocks may be wrong too.
func (d *Driver) StartUses(ctx context.Context, drift float64) *Uses {
	ctx, cancel := context.WithCancel(ctx)
	u := &Uses{workers: workers{cancel: cancel}, driver: d, drift: drift, newest: map[string]uint64{}}
	if !d.Config.Uses {
		return u
	}
	d.uses = u
	d.Defer(u.Stop)
	u.startLines(ctx)
	u.start(ctx, barrierCount, meet)
	u.startQueues(ctx)
	u.startTopic(ctx)
	return u
}

// start starts n clients, each of which calls step again and again, with pauses.
func (u *Uses) start(ctx context.Context, n int, step func(context.Context, *useClient)) {
	for range n {
		c := u.newClient()
		u.done.Go(func() {
			defer c.close()
			for ; ctx.Err() == nil; _ = harness.Sleep(ctx, harness.Between(c.rng, 0, 800*time.Millisecond+2*u.driver.Rest)) {
				c.steps++
				step(ctx, c)
			}
		})
	}
}

// observe calls record under the lock of the observations.
func (u *Uses) observe(record func()) {
	u.mu.Lock()
	defer u.mu.Unlock()
	record()
}

// drain finishes the jobs that are due, and lets the readers catch up. The clients must have stopped, and the cluster be healed.
func (u *Uses) drain(ctx context.Context) error {
	c := u.newClient()
	defer c.close()
	for _, q := range u.queues {
		if err := u.driver.Retry(ctx, harness.ConvergeTimeout, func(ctx context.Context) error { return c.drainQueue(ctx, q) }); err != nil {
			return err
		}
	}
	for _, r := range u.readers {
		if err := u.driver.Retry(ctx, harness.ConvergeTimeout, func(ctx context.Context) error { return r.catchUp(ctx, c) }); err != nil {
			return err
		}
	}
	return nil
}

// check compares the observations with each other, and with a listing that was taken after drain.
func (u *Uses) check(final history.Listing) {
	rep, holds := u.driver.Report, u.holds
	for _, q := range u.queues {
		for _, dir := range []string{"jobs", "delayed", "failed"} {
			q.Left = append(q.Left, itemsIn(final, q.Name+"/"+dir)...)
		}
		rep.Violate(q.Jobs(u.drift == 0)...)
		for _, c := range q.Claims {
			holds = append(holds, c.Hold)
		}
	}
	rep.Violate(check.Exclusion(holds, u.drift)...)
	rep.Violate(check.Tokens(holds)...)
	rep.Violate(check.Barriers(u.waits, barrierCount)...)
	u.topic.Kept = itemsIn(final, u.topic.Name)
	rep.Violate(u.topic.Messages()...)
	found, compared := check.Repeats(u.posts, u.drift)
	rep.Violate(found...)
	rep.Count("repeats of a success", compared)
	rep.Count("uses operations", len(u.outcomes))
	for _, outcome := range u.outcomes {
		rep.CountOp(outcome)
	}
	if compared == 0 || len(u.holds) == 0 || len(holds) == len(u.holds) || len(u.topic.Kept) == 0 {
		rep.MarkInconclusive("the uses had %d repeats of a success, %d holders, %d claims and %d messages",
			compared, len(u.holds), len(holds)-len(u.holds), len(u.topic.Kept))
	}
	if rep.Count("responses through the gateway", u.forwarded); u.forwarded == 0 {
		rep.MarkInconclusive("no response came through the gateway")
	}
	u.driver.SaveJSONOnFailure("uses", map[string]any{"posts": u.posts, "holds": u.holds, "waits": u.waits, "queues": u.queues, "topic": u.topic})
}

// itemsIn returns the jobs or messages in a directory. The name of a delayed job ends with an underscore and its id.
func itemsIn(l history.Listing, dir string) (items []check.Item) {
	for key, n := range l.Nodes {
		if name, ok := strings.CutPrefix(key, dir+"/"); ok {
			items = append(items, check.Item{ID: name[strings.LastIndexByte(name, '_')+1:], Value: n.Value})
		}
	}
	return items
}
