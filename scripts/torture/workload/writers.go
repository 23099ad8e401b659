package workload

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Writers put keys with etcd's Go client, and repeat nothing themselves. No put may fail.
type Writers struct {
	driver *Driver
	mu     sync.Mutex
	writes []*history.Txn // without their values
}

// NewWriters returns writers that have written nothing.
func (d *Driver) NewWriters() *Writers { return &Writers{driver: d} }

// put records one put. Its timeout is so long that only the cluster makes it fail.
func (w *Writers) put(ctx context.Context, c *clientv3.Client, key, value string) {
	d := w.driver
	ctx, cancel := context.WithTimeout(ctx, d.Allow(harness.ConvergeTimeout))
	defer cancel()
	t := &history.Txn{Puts: []history.KV{{Key: key}}, Call: d.Now(), Outcome: history.OK}
	if _, err := c.Put(ctx, key, value); err != nil {
		t.Outcome, t.Err = history.Unknown, err.Error()
	}
	t.Return = d.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.writes = append(w.writes, t)
}

// briefLife is how long a brief client sends puts.
const briefLife = 200 * time.Millisecond

// Start sends rate puts per second through clients that know all members. Half of them go through one client
// that stays. That one waits a second before it connects again, and may miss the start of a member. So the
// others go through a series of brief clients. stop waits for the last answers.
func (w *Writers) Start(ctx context.Context, rate int) (stop func()) {
	sending, cancel := context.WithCancel(ctx)
	clients := &workers{cancel: cancel}
	endpoints, interval := w.driver.ClientURLs(), 2*time.Second/time.Duration(rate)
	client := func(life time.Duration) {
		c, err := apiclient.NewEtcdClient(ctx, endpoints, string(v3Worker))
		if err != nil {
			w.driver.Report.Violatef("write-failed", "a client could not connect or log in: %v", err)
			return
		}
		defer c.Close()
		var puts sync.WaitGroup // a put does not wait for the one before it, which a member may delay
		for begin := time.Now(); time.Since(begin) < life && harness.Sleep(sending, interval) == nil; {
			puts.Go(func() { w.put(ctx, c, fmt.Sprint(v3Keys, "steady/", w.driver.Now()), "v") })
		}
		puts.Wait()
	}
	clients.done.Go(func() { client(history.Never) })
	clients.done.Go(func() {
		for harness.Sleep(sending, briefLife) == nil {
			clients.done.Go(func() { client(briefLife) })
		}
	})
	return clients.Stop
}

// Burst sends a number of large puts to m, all at once, on each API that is tested, and waits for the answers. Those
// of v2 go to hidden keys of key group 0, and may fail: v2 tells a client when it can repeat a request.
func (w *Writers) Burst(ctx context.Context, m *procs.Member, puts, size int) error {
	d := w.driver
	value := padding(d.Rand(1<<38), 4*size)[:size]
	var done sync.WaitGroup
	if d.Config.V3 {
		c, err := apiclient.NewEtcdClient(ctx, []string{m.Client}, string(v3Worker))
		if err != nil {
			return err
		}
		defer c.Close()
		for i := range puts {
			done.Go(func() { w.put(ctx, c, fmt.Sprint(v3Keys, "burst/", i), value) })
		}
		done.Wait() // one API at a time, or the burst would be twice as large for the disk
	}
	for i := range puts {
		done.Go(func() {
			c := apiclient.NewClient(m.Client, harness.ConvergeTimeout)
			defer c.Close()
			r := apiclient.Request{Method: http.MethodPut, Key: fmt.Sprint(GroupDir(0), "/_burst/", i), Form: url.Values{"value": {value}}}
			d.Report.Count(fmt.Sprint("v2 puts of bursts ", apiclient.Outcome(c.Do(ctx, r))), 1)
		})
	}
	done.Wait()
	return ctx.Err()
}

// Compacted reports whether the first revision of v3 can no longer be read.
func (w *Writers) Compacted(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, w.driver.Allow(harness.ConvergeTimeout))
	defer cancel()
	c, err := apiclient.NewEtcdClient(ctx, w.driver.ClientURLs(), string(v3Worker))
	if err != nil {
		return false, err
	}
	defer c.Close()
	if _, err = c.Get(ctx, v3Keys, clientv3.WithRev(1)); errors.Is(err, rpctypes.ErrCompacted) {
		return true, nil
	}
	return false, err
}

// Check checks that no put failed that the cluster could have taken. All writers must have stopped.
func (w *Writers) Check(stalls history.Stalls) {
	d := w.driver
	failed, excused := check.Served(w.writes, stalls)
	d.Report.Violate(failed...)
	d.Report.Count("puts failed while the machine stalled", excused)
	d.SaveJSONOnFailure("puts", w.writes)
	acknowledged := 0
	for _, t := range w.writes {
		if d.Report.CountOp(t.Outcome); t.Outcome == history.OK {
			acknowledged++
		}
	}
	if d.Report.Count("puts of etcd's client", acknowledged); acknowledged == 0 && len(w.writes) > 0 {
		d.Report.MarkInconclusive("no put of etcd's client succeeded: %s", w.writes[0].Err)
	}
}
