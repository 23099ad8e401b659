package coord

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"
)

const (
	// A page of jobs covers the claimed ones and a few more, so the cost of a claim does not depend on
	// the length of the queue.
	jobsAhead      = 16
	maxJobsPerPage = 1000

	// A member that is slower than another would lose every race for the oldest job. After fairRaces
	// in a row, a request passes over a random number of free jobs, up to maxSkipped.
	fairRaces  = 3
	maxSkipped = 256

	// maxSwept is the most leftover counts that one claim removes.
	maxSwept = 256
)

// worker is the state of one call of Queue.Claim at one queue.
type worker struct {
	Queue
	shared *slot[queueCursor] // nil in a client
	others contention
	count  int    // the most jobs to claim
	home   string // the directory that has the record of the request
	lost   int    // races
}

// sight is the result of one look at a queue.
type sight struct {
	ids   []string  // of the jobs to claim, or nil
	index uint64    // without a job: the next one comes with a change after this index,
	due   time.Time // or at this time
}

// awaitJobs returns the ids of jobs that seem free. The caller settles them.
//
// Of a member's waiting requests only the first watches the queue, so a new job wakes one of them.
// When that has found a job, the next takes its place. When it finds no quorum, those behind it fail too:
// each would need as long again to find out.
func (w *worker) awaitJobs(ctx context.Context, until time.Time) ([]string, error) {
	s, err := w.look(ctx)
	if s.ids != nil || err != nil {
		return s.ids, err
	}
	if !w.inMember() || Passed(until) {
		return w.watch(ctx, s, until)
	}
	arrived := time.Now()
	if w.beforeWait(); !w.shared.first.take(ctx, until) {
		return w.watch(ctx, s, until)
	}
	defer w.shared.first.give()
	outage := &w.shared.value.outage
	if outage.at.After(arrived) {
		return nil, outage.err
	}
	if s, err = w.look(ctx); err == nil {
		s.ids, err = w.watch(ctx, s, until)
	}
	if w.cause(err).Unknown {
		outage.at, outage.err = time.Now(), err
	}
	return s.ids, err
}

// watch looks at the queue whenever it may have changed since s, until it has a free job.
func (w *worker) watch(ctx context.Context, s sight, until time.Time) (_ []string, err error) {
	for woken := false; s.ids == nil && err == nil; woken = true {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if Passed(until) {
			return w.lookLast(ctx)
		}
		if woken { // for nothing, like all other idle clients
			w.others.yield(ctx, w.Store)
		}
		if err = w.awaitChange(ctx, s.index, earliest(until, s.due)); err == nil {
			s, err = w.look(ctx)
		}
	}
	return s.ids, err
}

// awaitChange returns nil when a job may have become free after an index, or at until.
func (w *worker) awaitChange(ctx context.Context, index uint64, until time.Time) error {
	waiting, wake := context.WithCancel(ctx)
	defer wake()
	if w.inMember() {
		w.shared.value.onFree(wake)
	}
	if err := w.awaitIn(waiting, w.Dir, w.Dir, index, until); waiting.Err() == nil {
		return err
	}
	return ctx.Err()
}

// lookLast makes sure that the queue is empty: a member's looks are stale.
func (w *worker) lookLast(ctx context.Context) ([]string, error) {
	if !w.inMember() {
		return nil, ErrEmpty
	}
	if _, err := w.Sync(ctx, w.Dir); err != nil {
		return nil, err
	}
	s, err := w.look(ctx)
	if s.ids == nil {
		err = cmp.Or(err, ErrEmpty)
	}
	return s.ids, err
}

// look moves the jobs that have become due, and picks the oldest that are free. A client begins
// anew each time.
func (w *worker) look(ctx context.Context) (sight, error) {
	c := &queueCursor{}
	if w.inMember() {
		if !w.shared.busy.take(ctx, Forever) {
			return sight{}, ctx.Err()
		}
		defer w.shared.busy.give()
		c = &w.shared.value
	}
	if err := c.update(ctx, w.Queue); err != nil {
		return sight{}, err
	}
	if Passed(c.due) {
		if err := w.promote(ctx); err != nil {
			return sight{}, err
		}
		if err := c.update(ctx, w.Queue); err != nil {
			return sight{}, err
		}
	}
	skip := w.toSkip()
	if !c.knows(skip + w.count) {
		if err := w.list(ctx, c, skip+w.count); err != nil {
			return sight{}, err
		}
	}
	if ids := c.begin(skip, w.count); ids != nil {
		return sight{ids: ids}, nil
	}
	return sight{index: c.index, due: c.due}, nil
}

// list moves the cursor on until it knows the given number of free jobs. A member reads ahead for its next requests.
func (w *worker) list(ctx context.Context, c *queueCursor, wanted int) error {
	claims, err := w.listClaims(ctx, c, wanted)
	if claims == nil || err != nil {
		return err
	}
	c.index = cmp.Or(c.index, claims.Index)
	claimed := make(map[string]bool, len(claims.Children))
	for _, n := range claims.Children {
		claimed[n.Name()] = true
	}
	if w.inMember() {
		wanted += jobsAhead
	}
	oldest, stopped := "", false // the first free job
	for n, err := range w.Children(ctx, w.dir(jobsDir), Read{After: c.after, Limit: min(len(claimed)+wanted, maxJobsPerPage), KeysOnly: true, Stale: true}) {
		if err != nil {
			return err
		}
		if c.after = n.Name(); !n.Dir && !claimed[c.after] {
			c.add(c.after)
			oldest = cmp.Or(oldest, c.after)
		}
		if stopped = c.knows(wanted); stopped {
			break
		}
	}
	c.atEnd = !stopped
	if c.fresh && (w.inMember() || oldest != "" && w.counts()) && !w.sweep(ctx, oldest, claimed) {
		c.born = time.Time{} // the next look begins anew, and sweeps on
	}
	c.fresh = false
	return nil
}

func (w *worker) toSkip() int {
	if !w.inMember() || w.lost < fairRaces {
		return 0
	}
	return w.count * rand.N(min(4<<min(w.lost-fairRaces, 8), maxSkipped/w.count)) //nolint:gosec // jitter
}

// sweep removes the counts that workers without MaxTries have left: a job without a claim is
// probably done, if no older job is free. It reports whether it has found them all.
func (w *worker) sweep(ctx context.Context, oldest string, claimed map[string]bool) bool {
	var ids []string
	for n, err := range w.Children(ctx, w.dir(triesDir), Read{Limit: maxSwept, KeysOnly: true, Stale: true}) {
		if err != nil || oldest != "" && n.Name() >= oldest || len(ids) == maxSwept {
			break
		}
		if !n.Dir && !claimed[n.Name()] && isIssuedID(n.Name()) { // any other key may be a user's
			ids = append(ids, n.Name())
		}
	}
	w.forgetTries(ctx, ids...)
	return len(ids) < maxSwept
}

// settle ends the attempt to claim jobs. taken has those that are no longer free.
func (w *worker) settle(ids []string, taken map[string]bool) {
	if w.inMember() {
		w.shared.value.end(ids, taken)
	}
}
