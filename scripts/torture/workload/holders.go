package workload

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// The holders of each member and API. A steady holder keeps its lease as long as it can, which shows a lease that
// is lost. A brief holder renews once and lets the lease expire, which shows a lease that ends early.
const steadyHolders, briefHolders = 2, 6

// Holders hold leases of v3 and keys with a TTL of v2, through every member. As etcd's client does, they renew
// after a third of the TTL, and leave a member only when a request fails. The keys of v2 are in key group 0.
type Holders struct {
	load   *v3Load // has the workers, the watcher of v3, and the lock of leases
	ttl    time.Duration
	v2     *Watcher
	v3     *v3Watcher
	leases []check.Lease
	hushed atomic.Int64 // until when, on the clock of the run
}

// tenancy is a lease or a key with a TTL, on one API.
type tenancy interface {
	// take makes a new one, and sets Key, Call and Return if it succeeds.
	take(ctx context.Context, l *check.Lease, name string) bool
	// renew returns Fail only if it is gone.
	renew(ctx context.Context, l *check.Lease) history.Outcome
}

// StartHolders starts the holders and their watchers. The TTL must be whole seconds.
func (d *Driver) StartHolders(ctx context.Context, ttl time.Duration) (*Holders, error) {
	listings, err := d.listings(ctx)
	if err != nil {
		return nil, err
	}
	l := &v3Load{driver: d}
	h := &Holders{load: l, ttl: ttl, v2: d.StartWatcher(ctx, WatchSpec{Stream: true, From: listings[0].Index + 1})}
	if d.Config.V3 {
		l.startWatchers(ctx, v3Leased)
		h.v3 = l.watchers[0]
	}
	ctx, l.cancel = context.WithCancel(ctx)
	d.Defer(l.Stop)
	for i := range (steadyHolders + briefHolders) * d.Config.Members {
		home, steady := i%d.Config.Members, i/d.Config.Members < steadyHolders
		v2, v3 := &v2Tenancy{Client: d.NewClient(firstHolderID+i, home, false), home: home}, &v3Tenancy{v3Client: l.newClient(v3Worker), home: home}
		v2.Timeout, v3.timeout = ttl, ttl
		l.done.Go(func() {
			defer v2.Close()
			h.run(ctx, v2, v2.ID, home, steady)
		})
		if d.Config.V3 {
			l.done.Go(func() {
				defer v3.close()
				h.run(ctx, v3, v3.id, home, steady)
			})
		}
	}
	return h, nil
}

// lastWord is how long before the end of a hush the brief holders renew.
const lastWord = 100 * time.Millisecond

// Hush holds back all requests for a time, at most a third of the TTL, except that brief holders renew just before
// its end. Their members are idle then and forward the renewals at once. A busy member would queue them behind
// its earlier requests, and hide what a leader does with a renewal that arrives late in a stall.
func (h *Holders) Hush(d time.Duration) { h.hushed.Store(int64(h.load.driver.Now() + min(d, h.ttl/3))) }

// await waits until a time, and then until lead before the end of a hush. It reports whether ctx lasts.
func (h *Holders) await(ctx context.Context, until, lead time.Duration) bool {
	d := h.load.driver
	return harness.Sleep(ctx, until-d.Now()) == nil && harness.Sleep(ctx, time.Duration(h.hushed.Load())-lead-d.Now()) == nil
}

// run takes one lease after another until ctx ends.
func (h *Holders) run(ctx context.Context, t tenancy, id, home int, steady bool) {
	d := h.load.driver
	rng := d.Rand(1<<37 + uint64(id))
	lead := lastWord
	if steady {
		lead = 0
	}
	for n := 0; h.await(ctx, d.Now()+harness.Between(rng, 0, h.ttl/3), 0); n++ {
		l := check.Lease{TTL: h.ttl}
		if !t.take(ctx, &l, fmt.Sprintf("m%d-%d-%d", home, id, n)) {
			continue
		}
		for l.Missed == 0 && (steady || l.Refreshed == 0) && h.await(ctx, l.Call+h.ttl/3, lead) {
			h.keep(ctx, t, &l)
		}
		h.load.observe(func() { h.leases = append(h.leases, l) })
	}
}

// keep renews a lease until a member answers.
func (h *Holders) keep(ctx context.Context, t tenancy, l *check.Lease) {
	d := h.load.driver
	l.Retried = d.Now()
	l.Idle = l.Retried - l.Return
	for ctx.Err() == nil {
		sent := d.Now()
		outcome := t.renew(ctx, l)
		l.Return = d.Now()
		switch outcome {
		case history.OK:
			l.Call, l.Refreshed = sent, l.Refreshed+1
			return
		case history.Fail:
			l.Missed = l.Return
			return
		case history.Unknown:
		}
	}
}

// Check stops the holders, waits until their leases have expired, and checks that none ended early or was lost.
// A quorum must have been healthy except during the stalls. stalls is called once the holders have stopped.
func (h *Holders) Check(ctx context.Context, stalls func() history.Stalls, drift float64) error {
	d := h.load.driver
	h.load.Stop()
	lost, excused := check.Kept(h.leases, stalls())
	d.Report.Violate(lost...)
	d.Report.Count("leases lost while the machine stalled", excused)
	var ends check.Sequence
	_ = d.Retry(ctx, harness.ConvergeTimeout, func(context.Context) error { // Expiry names those that are left
		ends = h.ends()
		ended := map[string]bool{}
		for _, e := range ends.Events {
			ended[e.Key] = true
		}
		if slices.ContainsFunc(h.leases, func(l check.Lease) bool { return !ended[l.Key] }) {
			return errMissing
		}
		return nil
	})
	d.SaveJSONOnFailure("leases", map[string]any{"leases": h.leases, "ends": ends.Events, "stalls": stalls()})
	d.Report.Violate(check.Expiry(h.leases, ends, check.Bounds{Late: d.Allow(harness.ConvergeTimeout), Drift: drift, Outages: stalls()})...)
	renewals := 0
	for _, l := range h.leases {
		renewals += l.Refreshed
	}
	d.Report.Count("leases", len(h.leases))
	if d.Report.Count("renewals", renewals); renewals == 0 {
		d.Report.MarkInconclusive("no lease was renewed")
	}
	return ctx.Err()
}

// ends returns the expiries of both APIs, in the form of v2.
func (h *Holders) ends() check.Sequence {
	events := slices.DeleteFunc(h.v2.Sequence().Events, func(e history.Event) bool { return e.Action != "expire" })
	if h.v3 != nil {
		h.load.observe(func() {
			for _, r := range h.v3.Responses {
				for _, c := range r.Changes {
					if c.Deleted() {
						events = append(events, history.Event{Action: "expire", Key: c.Key, At: r.At})
					}
				}
			}
		})
	}
	return check.Sequence{Watcher: "holders", Events: events}
}

type v2Tenancy struct {
	*Client
	home int
}

func (t *v2Tenancy) take(ctx context.Context, l *check.Lease, name string) bool {
	if t.member != t.home {
		t.Close()
		t.member = t.home
	}
	op := t.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.Set, Key: GroupDir(0) + "/v2-" + name, TTL: int(l.TTL.Seconds())})
	l.Key, l.Call, l.Return = op.Key, op.Call, op.Return
	return op.Outcome == history.OK
}

func (t *v2Tenancy) renew(ctx context.Context, l *check.Lease) history.Outcome {
	t.connect()
	a, err := t.http.Do(context.WithoutCancel(ctx), refreshRequest(l))
	switch {
	case apiclient.Outcome(a, err) == history.OK:
		return history.OK
	case err == nil && a.Status == http.StatusNotFound:
		return history.Fail
	}
	t.failOver()
	time.Sleep(minRedialPause)
	return history.Unknown
}

func refreshRequest(l *check.Lease) apiclient.Request {
	form := url.Values{"ttl": {strconv.Itoa(int(l.TTL.Seconds()))}, "refresh": {"true"}, "prevExist": {"true"}}
	return apiclient.Request{Method: http.MethodPut, Key: l.Key, Form: form}
}

type v3Tenancy struct {
	*v3Client
	home  int
	lease history.V3Lease
}

func (t *v3Tenancy) take(ctx context.Context, l *check.Lease, name string) bool {
	if t.member != t.home {
		t.close()
		t.member = t.home
	}
	var err error
	t.lease, err = t.grant(ctx, l.TTL)
	l.Granted = true
	l.Key, l.Call, l.Return = v3Leased+"v3-"+name, t.lease.Renewed, t.lease.Granted
	return err == nil && t.do(ctx, &history.Txn{Puts: []history.KV{t.put(l.Key, t.lease.ID)}})
}

func (t *v3Tenancy) renew(ctx context.Context, _ *check.Lease) history.Outcome {
	before := t.lease.Renewed
	switch t.v3Client.renew(ctx, &t.lease); {
	case t.lease.Missed != history.Never:
		return history.Fail
	case t.lease.Renewed > before:
		return history.OK
	}
	return history.Unknown
}
