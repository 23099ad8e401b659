package waittest

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

var groups = flag.Int("groups", 1, "the number of key groups")

// recovery is the time that docs/guarantees.md allows a client after a fault.
const recovery = 20 * time.Second

// column is a fault. The clients' time begins when inject returns.
type column struct {
	inject   func(*site)
	short    bool // it also runs with -short
	replaces bool
	extra    time.Duration // beyond recovery
}

var columns = map[string]column{
	"cut off": {short: true, inject: func(s *site) { s.cutOff(0) }},
	"frozen": {inject: func(s *site) {
		s.cutOff(0)
		simtest.Partition([]*simtest.Host{s.Host(0)}, []*simtest.Host{s.world.Client})
	}},
	// gRPC may give a v3 watch to the same member a second time.
	"lagging":       {extra: 15 * time.Second, inject: func(s *site) { s.Host(0).StallDisk() }},
	"lost response": {inject: func(s *site) { s.losses.Add(1) }},
	"rolling restart": {short: true, inject: func(s *site) {
		for i := range 3 {
			s.stop(i)
			s.start(i)
			time.Sleep(2 * time.Second)
		}
	}},
	// A candidate may have to wait for its own lost lease to expire.
	"no quorum": {extra: 15 * time.Second, inject: func(s *site) {
		s.cutOff(0)
		s.cutOff(1)
		time.Sleep(45 * time.Second)
		s.world.Heal()
	}},
	"replaced": {replaces: true, inject: func(s *site) {
		for i := range 3 {
			s.stop(i)
			s.PutData(i, "")
		}
		s.start(0, 1, 2)
	}},
}

func TestWaitingClients(t *testing.T) {
	for name, fault := range columns {
		t.Run(name, func(t *testing.T) {
			if !fault.short {
				simtest.Long(t)
			}
			t.Parallel()
			simtest.Run(t, fault.run)
		})
	}
}

func (c column) run(t *testing.T) {
	s := newSite(t, clustertest.Options{Members: 3, Groups: *groups})
	aged := agedtest.Start(t, agedtest.Options{URLs: []string{s.url(1), s.url(2)}, EventHistory: eventHistory})
	waiters := s.startWaiters()

	// The clients' starting points leave both histories, while their own keys stay quiet.
	time.Sleep(5 * time.Second)
	aged.Wrap()
	aged.Compact()
	time.Sleep(12 * time.Second)

	if c.replaces {
		aged.Pause() // the new cluster must stay behind the old one
	}
	s.spread.Store(true)
	c.inject(s)
	injected := time.Now()
	for _, w := range waiters {
		if c.replaces {
			w.request(w.prepare)
		} else if w.isDone() {
			t.Errorf("%s has ended before its change: %v", w.id, w.err)
		}
		w.request(w.release)
	}
	limit, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	for _, w := range waiters {
		select {
		case <-w.done:
		case <-limit.Done():
		}
		c.judge(t, w, injected)
	}
}

func (c column) judge(t *testing.T, w *waiter, injected time.Time) {
	if !w.isDone() {
		t.Errorf("%s is still stale after %v", w.id, time.Since(injected).Round(time.Second))
		return
	}
	took := w.ended.Sub(injected).Round(100 * time.Millisecond)
	switch mustStop := c.replaces && w.stops; {
	case mustStop && !strings.Contains(fmt.Sprint(w.err), "cluster was replaced"):
		t.Errorf("%s does not report the replacement: %v", w.id, w.err)
	case !mustStop && w.err != nil:
		t.Errorf("%s has failed: %v", w.id, w.err)
	case took > recovery+c.extra && !strings.HasSuffix(w.id, "nginx"): // there, each request may meet the failed member again
		t.Errorf("%s has taken %v", w.id, took)
	default:
		t.Logf("%s: %v", w.id, took)
	}
}

// startWaiters starts a client of each row for each way to reach the members.
func (s *site) startWaiters() (all []*waiter) {
	ways := map[string][]string{"direct": s.addresses, "gateway": {s.gateway()}, "haproxy": {s.balancer(true)}, "nginx": {s.balancer(false)}}
	time.Sleep(time.Second) // for the gateway to find the members
	for _, r := range rows {
		for way, addresses := range ways {
			if r.grpc && way == "nginx" { // the manual's configuration passes no gRPC
				continue
			}
			w := &waiter{row: r, site: s, id: r.name + "-" + way, addresses: addresses, done: make(chan struct{})}
			w.request(w.prepare)
			go func() {
				defer close(w.done)
				w.err = w.wait(s.t.Context(), w)
				w.ended = time.Now()
			}()
			s.t.Cleanup(func() { <-w.done })
			all = append(all, w)
		}
	}
	return all
}

func (w *waiter) isDone() bool {
	select {
	case <-w.done:
		return true
	default:
		return false
	}
}

func (w *waiter) request(line string) {
	method, target, given := strings.Cut(strings.ReplaceAll(line, "NAME", w.id), " ")
	body := "new"
	if strings.HasPrefix(target, "/v2/keys") {
		body = ""
	}
	if given {
		poll.UntilNil(w.site.t, func() error { return w.site.send(len(w.site.addresses)-1, method, target, body, nil) })
	}
}
