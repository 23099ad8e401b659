// Package reconfig implements the scenarios that change the members of a cluster under load.
//
// All four share an operator, which makes changes through the members API as a person would and
// tracks the membership that must result.
package reconfig

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// Options are common to all membership scenarios.
type Options struct {
	Rate       int                // operations per second and client
	MaxMembers int                // size to which the cluster may grow
	MaxGap     workload.GapLimits // longest times without writes
}

// operator changes the membership and tracks the expected result. It belongs to the goroutine of
// the scenario.
type operator struct {
	*harness.Run
	timeouts
	opt Options
	rng *rand.Rand

	clients  *workload.Driver
	mix      *workload.Mix
	probe    *workload.AvailabilityProbe
	poller   *workload.MemberPoller
	watchers []*workload.Watcher                   // including retired ones; the first is not pinned
	watching map[*procs.Member][]*workload.Watcher // the watchers pinned to each member

	ids     map[*procs.Member]string // "" for a process that is not a member
	removed []string                 // IDs
	states  []check.Membership       // every expected membership, in order
	changes []workload.Span          // completed changes, for the gaps they caused
	outages []workload.Span          // times when all members were down

	paused        *procs.Member // must not be sent requests
	lastRejection string        // keeps repeated rejections out of the log
}

// timeouts are fields so that tests can shorten them.
type timeouts struct {
	exitTimeout      time.Duration // until a removed member exits
	rejectTimeout    time.Duration // until a member exits that is rejected, or that missed its removal
	propagateTimeout time.Duration // until every member knows of a change
}

func defaultTimeouts() timeouts {
	return timeouts{exitTimeout: 10 * time.Second, rejectTimeout: 30 * time.Second, propagateTimeout: harness.HealTimeout}
}

// operate boots a cluster, calls script while the workload runs, and then runs all checks.
func operate(ctx context.Context, run *harness.Run, opt Options, script func(*operator) error) error {
	o, err := start(ctx, run, opt)
	if err != nil {
		return err
	}
	if err = o.idle(ctx); err == nil {
		err = script(o)
	}
	o.mix.Stop()
	o.probe.Stop()
	if err != nil {
		return err
	}
	return o.check(ctx)
}

// start boots the cluster and starts the workload.
func start(ctx context.Context, run *harness.Run, opt Options) (*operator, error) {
	if err := run.Boot(ctx, run.Config.Cluster()); err != nil {
		return nil, err
	}
	clients := workload.NewDriver(run)
	o := &operator{
		Run: run, clients: clients, opt: opt, timeouts: defaultTimeouts(), rng: run.Rand(1 << 34),
		ids: map[*procs.Member]string{}, watching: map[*procs.Member][]*workload.Watcher{},
	}
	list, err := harness.Admin(run.Cluster.Members[0]).Members(ctx)
	if err != nil {
		return nil, err
	}
	for _, m := range run.Cluster.Members {
		o.ids[m] = harness.MemberID(list, m)
	}
	o.recordMembership(0)
	if o.watchers, err = clients.StartRootWatchers(ctx, false); err != nil {
		return nil, err
	}
	for i, m := range run.Cluster.Members {
		if i > 0 { // the first watcher is not pinned
			o.watching[m] = []*workload.Watcher{o.watchers[i]}
		}
	}
	o.poller = clients.StartMemberPoller(ctx)
	o.mix = clients.StartMix(ctx, opt.Rate, 1000)
	o.probe = clients.StartAvailabilityProbe(ctx)
	return o, nil
}

// repeat calls change for each round, and idles after each.
func (o *operator) repeat(ctx context.Context, rounds int, change func(round int) error) error {
	for round := range rounds {
		if err := change(round); err != nil {
			return err
		}
		if err := o.idle(ctx); err != nil {
			return err
		}
	}
	return nil
}

// idle lets the workload run for a moment between two changes.
func (o *operator) idle(ctx context.Context) error {
	return harness.Sleep(ctx, harness.Between(o.rng, 500*time.Millisecond, 1500*time.Millisecond))
}

// anyMember returns a random member that can answer requests, except those in but.
func (o *operator) anyMember(but ...*procs.Member) *procs.Member {
	var running []*procs.Member
	for _, m := range o.Cluster.Members {
		if m.Running() && m != o.paused && !slices.Contains(but, m) && o.ids[m] != "" {
			running = append(running, m)
		}
	}
	return running[o.rng.IntN(len(running))]
}

func (o *operator) kill(m *procs.Member) error {
	o.poller.Restarted(m.ID)
	return m.Kill()
}

// expectedIDs returns the sorted IDs of the expected members.
func (o *operator) expectedIDs() []string {
	var ids []string
	for _, m := range o.Cluster.Members {
		if o.ids[m] != "" {
			ids = append(ids, o.ids[m])
		}
	}
	slices.Sort(ids)
	return ids
}

// recordMembership records that members may show the expected membership from since on.
func (o *operator) recordMembership(since time.Duration) {
	o.states = append(o.states, check.Membership{Since: since, IDs: o.expectedIDs()})
}

func (o *operator) recordAdded(m *procs.Member, id string, since time.Duration) {
	o.ids[m] = id
	if slices.Contains(o.removed, id) {
		o.Report.Violate(check.Violation{Check: "members", Detail: "the id " + id + " was given again"})
	}
	o.recordMembership(since)
}

func (o *operator) recordRemoved(m *procs.Member, since time.Duration) {
	o.removed = append(o.removed, o.ids[m])
	o.ids[m] = ""
	o.recordMembership(since)
}

// recordChange records a change that began at since and is now complete.
func (o *operator) recordChange(what string, since time.Duration) {
	o.changes = append(o.changes, workload.Span{Name: what, Begin: since, End: o.Now()})
	o.Report.CountFault(what)
}

// attachClients starts clients and a watcher for m, unless it already has them.
func (o *operator) attachClients(ctx context.Context, m *procs.Member) {
	if len(o.watching[m]) > 0 || m.ID == 0 {
		return
	}
	o.mix.AddMember(m.ID)
	w := o.clients.StartWatcher(ctx, workload.WatchSpec{Member: m.ID, Pinned: true, From: o.History.Highest() + 1})
	o.watching[m], o.watchers = []*workload.Watcher{w}, append(o.watchers, w)
}

// forget stops using a member that has left permanently.
func (o *operator) forget(m *procs.Member) {
	o.Endpoints.Remove(m.ID)
	for _, w := range o.watching[m] {
		w.Retire()
	}
	o.Cluster.Drop(m)
}
