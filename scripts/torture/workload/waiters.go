package workload

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

// The promised times after which a waiter no longer counts, whatever its TTL.
const (
	AfterMemberDeath = 20 * time.Second
	AfterClientDeath = 30 * time.Second
)

// Waiters are four requests with a long TTL, which wait for a lock, a leadership, a barrier and a job of one name.
type Waiters struct {
	workers
	driver   *Driver
	name     string
	observer *apiclient.Client // of the first member, which must stay alive
	held     []string          // the URLs of the leases that the requests wait for
	statuses chan int          // of the responses; 0 after an error
}

// awaited has the target of each request. NAME stands for the name.
var awaited = []string{"/queues/NAME/claims?wait=true", "/locks/NAME?wait=true", "/elections/NAME?wait=true", "/barriers/NAME?count=2"}

// StartWaiters sends the requests to url, and returns when they stand in line.
func (d *Driver) StartWaiters(ctx context.Context, name, url string, dialer apiclient.Dialer) (*Waiters, error) {
	ctx, cancel := context.WithCancel(ctx)
	w := &Waiters{
		workers: workers{cancel: cancel}, driver: d, name: name, statuses: make(chan int, len(awaited)),
		observer: d.Endpoints.NewClient(d.Endpoints.URL(0), harness.HealTimeout),
	}
	d.Defer(w.observer.Close)
	d.Defer(w.Stop)
	for _, dir := range []string{"/locks/NAME", "/elections/NAME"} {
		w.held = append(w.held, dir+"/"+w.expect(ctx, "status", "POST "+dir+"?ttl=1h", http.StatusCreated).ID)
	}
	for _, target := range awaited {
		w.done.Go(func() {
			c := dialer.NewClient(url, time.Hour)
			defer c.Close()
			r := w.request("POST " + target + "&ttl=1h")
			r.Key = name
			a, _ := c.Use(ctx, r)
			w.statuses <- a.Status
		})
	}
	return w, d.Retry(ctx, harness.HealTimeout, func(ctx context.Context) error {
		for dir, want := range map[string]int{"/locks/": 2, "/elections/": 2, "/barriers/": 1} {
			l, err := w.observer.List(ctx, dir+name, true)
			if err != nil {
				return err
			}
			if got := itemsIn(l, dir+name); len(got) != want {
				return fmt.Errorf("%s%s has the keys %v, and should have %d", dir, name, got, want)
			}
		}
		return nil
	})
}

func (w *Waiters) request(line string) apiclient.UseRequest {
	method, target, _ := strings.Cut(strings.Replace(line, "NAME", w.name, 1), " ")
	return apiclient.UseRequest{Method: method, Path: target}
}

// expect sends a request, and reports a violation of the named check unless it gets the status want.
func (w *Waiters) expect(ctx context.Context, check, line string, want int) apiclient.UseAnswer {
	a, err := w.observer.Use(ctx, w.request(line))
	if err != nil || a.Status >= http.StatusInternalServerError {
		w.driver.Report.MarkInconclusive("%s: %s: status %d, %v", w.name, line, a.Status, err)
	} else if a.Status != want {
		w.driver.Report.Violatef(check, "%s: %s got %d instead of %d %s", w.name, line, a.Status, want, a.Cause)
	}
	return a
}

// free ends the leases that the requests wait for, and adds a job.
func (w *Waiters) free(ctx context.Context) {
	w.expect(ctx, "status", "POST /queues/NAME/jobs", http.StatusCreated)
	for _, url := range w.held {
		w.expect(ctx, "status", "DELETE "+url, http.StatusOK)
	}
}

// CheckDropped checks that the requests get nothing, and do not count at the barrier.
func (w *Waiters) CheckDropped(ctx context.Context) {
	w.free(ctx)
	w.expect(ctx, "dead-waiter", "POST /barriers/NAME?count=2&timeout=0", http.StatusConflict)
	for _, target := range []string{"/locks/NAME", "/elections/NAME", "/queues/NAME/claims"} {
		w.expect(ctx, "dead-waiter", "POST "+target, http.StatusCreated)
	}
	w.driver.Report.Count("dead waiters", len(awaited))
}

// CheckServed checks that each request gets what it has waited for.
func (w *Waiters) CheckServed(ctx context.Context) {
	w.free(ctx)
	w.expect(ctx, "living-waiter", "POST /barriers/NAME?count=2&timeout=5", http.StatusOK)
	defer time.AfterFunc(w.driver.Allow(harness.HealTimeout), w.cancel).Stop()
	for range awaited {
		if status := <-w.statuses; status != http.StatusOK && status != http.StatusCreated {
			w.driver.Report.Violatef("living-waiter", "%s: a waiter got the status %d", w.name, status)
		}
	}
	w.driver.Report.Count("living waiters", len(awaited))
}
