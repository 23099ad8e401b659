// Package agedtest makes a test's cluster look like one that has been in use for months.
//
// A new, idle cluster hides bugs: every index is still in the event history, every old version is known, and the
// newest change is always the test's own. After [Start], the event history has wrapped, v3 has been compacted, old
// versions have been evicted, and another application keeps writing.
//
// The package uses only the HTTP API, so it works with members in simulated time and with real processes.
package agedtest

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// EventHistory is a value for --event-history that makes ageing cheap.
const EventHistory = 200

// Dirs are the top-level v2 directories that a Cluster writes to. Its v3 keys begin with /fleet/.
var Dirs = []string{"/fleet", "/devices", "/locks", "/queues", "/services"}

// Options describe the running cluster that Start ages.
type Options struct {
	URLs         []string     // client URLs of members, with a user and a password if needed
	Client       *http.Client // by default, one on the test's network
	EventHistory int          // the members' --event-history; by default, the constant EventHistory
}

// Cluster is an aged and busy cluster. Only the test's goroutine may call its methods.
type Cluster struct {
	tb      testing.TB
	options Options
	app     Application
	tasks   []Task
	round   int
	stop    func() // nil while the application is paused
}

// Start ages a cluster, and keeps it busy until Pause is called or the test ends.
func Start(tb testing.TB, o Options) *Cluster {
	tb.Helper()
	o.EventHistory = cmp.Or(o.EventHistory, EventHistory)
	if o.Client == nil {
		o.Client = &http.Client{Transport: simtest.Transport(tb, simtest.NetworkOf(tb)), Timeout: 15 * time.Second}
	}
	c := &Cluster{tb: tb, options: o, app: Application{Client: o.Client, Dir: "/fleet", Service: "fleet", Queue: "fleet", Lock: "fleet"}}
	c.tasks = c.app.Tasks()
	c.must(c.app.WriteSettings)
	c.Step()
	c.Evict()
	c.Compact()
	c.Resume()
	tb.Cleanup(c.Pause)
	return c
}

// must tries the members in turn until do succeeds.
func (c *Cluster) must(do func(ctx context.Context, member string) error) {
	c.tb.Helper()
	attempt := -1
	poll.UntilNil(c.tb, func() error {
		attempt++
		return do(c.tb.Context(), c.member(attempt))
	})
}

func (c *Cluster) member(turn int) string { return c.options.URLs[turn%len(c.options.URLs)] }

// Resume runs the application's tasks once a second in the background.
func (c *Cluster) Resume() {
	c.Pause()
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(time.Second):
			}
			c.round++
			for _, task := range c.tasks {
				if task.Do(c.tb.Context(), c.member(c.round), c.round) != nil {
					break // tests stop members and cut them off; the next round uses another
				}
			}
		}
	})
	c.stop = func() {
		close(stopped)
		running.Wait()
	}
}

// Pause stops the application after its current round. Its keys with a TTL still expire.
func (c *Cluster) Pause() {
	if c.stop != nil {
		c.stop()
		c.stop = nil
	}
}

// Step runs each of the application's tasks once, so that the newest changes are not the test's own.
func (c *Cluster) Step() {
	c.tb.Helper()
	if c.stop != nil {
		c.Pause()
		defer c.Resume()
	}
	c.round++
	for _, task := range c.tasks {
		c.must(func(ctx context.Context, member string) error { return task.Do(ctx, member, c.round) })
	}
}

// Wrap pushes all earlier changes out of the v2 event history. With several groups, it affects only the group of
// /devices.
func (c *Cluster) Wrap() {
	c.tb.Helper()
	for done := 0; done <= c.options.EventHistory; done += ReportsPerBatch {
		c.must(func(ctx context.Context, member string) error { return c.app.Report(ctx, member, done) })
	}
}

// Compact discards all earlier revisions of the v3 keys.
func (c *Cluster) Compact() {
	c.tb.Helper()
	c.must(func(ctx context.Context, member string) error {
		var put struct{ Header struct{ Revision string } }
		for range 2 { // a watch can still start at the compacted revision itself
			const tick = `{"key":"L2ZsZWV0L3RpY2s="}` // /fleet/tick
			if err := c.app.post(ctx, member+"/v3/kv/put", tick, &put); err != nil {
				return err
			}
		}
		return c.app.post(ctx, member+"/v3/kv/compaction", `{"revision":"`+put.Header.Revision+`"}`, nil)
	})
}

// Evict creates and deletes large keys under /devices/dumps until the version history has evicted the first of them.
// It also calls Wrap. Short-lived keys are evicted first, so the versions of the test's edits normally stay.
func (c *Cluster) Evict() {
	c.tb.Helper()
	const maxDumps = 256 // four times the largest version history
	first := c.dump(0)
	for n := 1; n <= maxDumps; n++ {
		c.dump(n)
		if n != 4 && n%10 != 0 { // small members need only a few dumps
			continue
		}
		c.Wrap() // otherwise the event history still has the value
		url := fmt.Sprintf("%s/v2/keys/devices/dumps/0?keysOnly=true&quorum=true&atIndex=%d", c.member(0), first)
		err := Send(c.tb.Context(), c.app.Client, http.MethodGet, url, "", nil)
		if err != nil && strings.Contains(err.Error(), `"errorCode":401`) {
			return
		}
	}
	c.tb.Fatal("no version was evicted; is Options.EventHistory the members' --event-history?")
}

// dump creates and deletes a large key, and returns the index at which it existed.
func (c *Cluster) dump(n int) uint64 {
	c.tb.Helper()
	var set struct {
		Node struct{ ModifiedIndex uint64 }
	}
	c.must(func(ctx context.Context, member string) error {
		url := fmt.Sprint(member, "/v2/keys/devices/dumps/", n)
		if err := Send(ctx, c.app.Client, http.MethodPut, url, "value="+strings.Repeat("x", 256<<10), &set); err != nil {
			return err
		}
		return Send(ctx, c.app.Client, http.MethodDelete, url, "", nil)
	})
	return set.Node.ModifiedIndex
}
