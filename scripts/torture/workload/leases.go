package workload

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	leaseWriters = 8

	// Refreshed keys are refreshed at about the time when they expire.
	refreshedKeys   = 32
	refreshTTL      = time.Second
	refreshAfterMs  = 1100
	refreshJitterMs = 200

	// leaderlessGap is the gap between two probe writes above which a group counts as leaderless.
	leaderlessGap = 150 * time.Millisecond
)

// PutLeases writes the keys numbered [from, to) through m, with TTLs from 1 s to maxTTL, spread
// over many top-level directories. Every write must succeed, so call it before disturbing the
// leader.
func (d *Driver) PutLeases(ctx context.Context, m *procs.Member, from, to int, maxTTL time.Duration) ([]check.Lease, error) {
	leases := make([]check.Lease, to-from)
	errs := make([]error, leaseWriters)
	var done sync.WaitGroup
	for s := range leaseWriters {
		done.Go(func() {
			c := d.Endpoints.NewClient(m.Client, harness.StartTimeout)
			defer c.Close()
			for i := s; i < len(leases) && errs[s] == nil; i += leaseWriters {
				leases[i], errs[s] = d.putLease(ctx, c, from+i, maxTTL)
			}
		})
	}
	done.Wait()
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return leases, nil
}

func (d *Driver) putLease(ctx context.Context, c *apiclient.Client, i int, maxTTL time.Duration) (check.Lease, error) {
	seconds := 1 + i%int(maxTTL.Seconds())
	l := check.Lease{Key: fmt.Sprintf("/lease%d/%d", i%16, i), TTL: time.Duration(seconds) * time.Second}
	form := url.Values{"ttl": {strconv.Itoa(seconds)}, "value": {strconv.Itoa(i)}}
	l.Call = d.Now()
	a, err := c.Do(ctx, apiclient.Request{Method: http.MethodPut, Key: l.Key, Form: form})
	l.Return = d.Now()
	if err != nil || apiclient.Outcome(a, err) != history.OK {
		return l, fmt.Errorf("put %s: status %d, error %d: %w", l.Key, a.Status, a.Code, err)
	}
	return l, nil
}

// StartRefreshers writes keys and keeps refreshing each at about the time when it expires, until a
// refresh comes too late. stop returns each lease as of its last refresh.
func (d *Driver) StartRefreshers(ctx context.Context, m *procs.Member) (stop func() ([]check.Lease, error)) {
	ctx, cancel := context.WithCancel(ctx)
	leases, errs := make([]check.Lease, refreshedKeys), make([]error, refreshedKeys)
	var done sync.WaitGroup
	for i := range refreshedKeys {
		done.Go(func() { leases[i], errs[i] = d.refresh(ctx, m, i) })
	}
	return func() ([]check.Lease, error) {
		cancel()
		done.Wait()
		for _, err := range errs {
			if err != nil {
				return nil, err
			}
		}
		return leases, nil
	}
}

func (d *Driver) refresh(ctx context.Context, m *procs.Member, i int) (check.Lease, error) {
	rng := d.Rand(1<<36 + uint64(i))
	c := d.Endpoints.NewClient(m.Client, DefaultTimeout)
	defer c.Close()
	l := check.Lease{Key: fmt.Sprintf("/lease%d/refreshed%d", i%16, i), TTL: refreshTTL, Call: d.Now()}
	a, err := c.Do(ctx, apiclient.Request{Method: http.MethodPut, Key: l.Key, Form: url.Values{"ttl": {"1"}, "value": {"x"}}})
	l.Return = d.Now()
	if err != nil || apiclient.Outcome(a, err) != history.OK {
		return l, fmt.Errorf("put %s: status %d: %w", l.Key, a.Status, err)
	}
	for harness.Sleep(ctx, time.Duration(refreshAfterMs-refreshJitterMs+rng.IntN(2*refreshJitterMs))*time.Millisecond) == nil {
		call := d.Now()
		a, err := c.Do(context.WithoutCancel(ctx), refreshRequest(&l))
		switch apiclient.Outcome(a, err) {
		case history.OK:
			l.Call, l.Return, l.Refreshed = call, d.Now(), l.Refreshed+1
		case history.Unknown:
			l.Return = d.Now() + DefaultTimeout // the refresh may still take effect
		case history.Fail:
			if err == nil {
				l.Gone = a.Index
				return l, nil
			}
		}
	}
	return l, nil
}

// StartLeaderProbe writes to every key group through m continuously. stop returns the total time
// without a leader of the group that was worst off.
func (d *Driver) StartLeaderProbe(ctx context.Context, m *procs.Member) (stop func() time.Duration) {
	ctx, cancel := context.WithCancel(ctx)
	without := make([]time.Duration, d.Config.Groups)
	var done sync.WaitGroup
	for g := range d.Config.Groups {
		c := d.NewClient(firstLeaderProbeID+g, m.ID, true)
		c.Timeout = shortTimeout
		done.Go(func() {
			defer c.Close()
			last := d.Now()
			acknowledged := func(at time.Duration) {
				if at-last > leaderlessGap {
					without[g] += at - last
				}
				last = at
			}
			for ctx.Err() == nil {
				op := c.Do(context.WithoutCancel(ctx), &history.Op{Kind: history.Set, Key: GroupDir(g) + "/probe"})
				if op.Outcome == history.OK {
					acknowledged(op.Return)
				}
				_ = harness.Sleep(ctx, 20*time.Millisecond)
			}
			acknowledged(d.Now())
		})
	}
	return func() time.Duration { cancel(); done.Wait(); return slices.Max(without) }
}

// AwaitExpiry waits until w has seen one expiry per lease, or until well after maxTTL. It then
// waits one more second for duplicates.
func (d *Driver) AwaitExpiry(ctx context.Context, w *Watcher, leases []check.Lease, maxTTL time.Duration) error {
	deadline := d.Now() + maxTTL + harness.StartTimeout/2
	for d.Now() < deadline {
		seen := 0
		for _, e := range w.Sequence().Events {
			if e.Action == "expire" {
				seen++
			}
		}
		if seen >= len(leases) {
			break
		}
		if err := harness.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
	return harness.Sleep(ctx, time.Second)
}

// CheckLeases verifies that each lease expired once and within the bounds. Keys cannot expire
// without a leader, so they may be later by leaderless.
func (d *Driver) CheckLeases(leases []check.Lease, seq check.Sequence, leaderless time.Duration, b check.Bounds) {
	d.Report.SetFigure("time without a leader s", leaderless.Seconds())
	b.Late += leaderless
	d.Report.Violate(check.Sequences([]check.Sequence{seq}, 0)...)
	d.Report.Violate(check.Expiry(leases, seq, b)...)
	d.Report.Count("leases", len(leases))
	for _, l := range leases {
		d.Report.Count("refreshes", l.Refreshed)
		if l.Gone > 0 {
			d.Report.Count("refreshes too late", 1)
		}
	}
	d.reportLateness(leases, seq)
}

// reportLateness records how late keys expired, overall and for the shortest and the longest TTL. A
// slow clock shows most in the longest.
func (d *Driver) reportLateness(leases []check.Lease, seq check.Sequence) {
	of := map[string]check.Lease{}
	for _, l := range leases {
		of[l.Key] = l
	}
	late := map[time.Duration][]time.Duration{} // by TTL, 0 is all
	var longest time.Duration
	for _, e := range seq.Events {
		if l, ok := of[e.Key]; ok && e.Action == "expire" {
			by := e.At - l.Return - l.TTL
			late[0], late[l.TTL] = append(late[0], by), append(late[l.TTL], by)
			longest = max(longest, l.TTL)
		}
	}
	if longest == 0 {
		return
	}
	for _, l := range late {
		slices.Sort(l)
	}
	all, short, long := late[0], late[time.Second], late[longest]
	d.Report.SetFigure("late median s", all[len(all)/2].Seconds())
	d.Report.SetFigure("late p99 s", all[len(all)*99/100].Seconds())
	d.Report.SetFigure("late worst s", all[len(all)-1].Seconds())
	if len(short) > 0 {
		d.Report.SetFigure("late median of ttl 1 s", short[len(short)/2].Seconds())
	}
	d.Report.SetFigure(fmt.Sprintf("late median of ttl %.0f s", longest.Seconds()), long[len(long)/2].Seconds())
}
