package coord

import (
	"context"
	"slices"
	"time"
)

const (
	// fewClaims is the number of claims up to which a client lists them all to find a free job. Beside more, it asks
	// a member, so that a claim costs the same however many jobs are claimed.
	fewClaims = 50

	// The history may be a little behind the keys. A cursor waits so often for it, and then begins anew.
	catchUpTries = 20
	catchUpPause = time.Millisecond
)

// Ready returns the oldest jobs that are due and not claimed, up to r.Limit and to about r.MaxBytes. It is for a member,
// sees every acknowledged write, and writes nothing.
//
// It has cursors of its own. Those of Claim leave out the jobs that a request is trying to claim, which may stay free.
func (q Queue) Ready(ctx context.Context, r Read) ([]JobInfo, error) {
	since, err := q.Sync(ctx, q.Dir)
	if err != nil {
		return nil, err
	}
	shared := q.Local.ready.enter(q.Dir)
	defer q.Local.ready.leave(q.Dir, maxIdleQueues)
	if !shared.busy.take(ctx, Forever) {
		return nil, ctx.Err()
	}
	defer shared.busy.give()
	c := &shared.value
	if err := c.catchUp(ctx, q, since); err != nil {
		return nil, err
	}
	c.fresh = false // or list would sweep, which writes
	var jobs []JobInfo
	w, in := worker{Queue: q}, q.inspector(r.Limit)
	for bytes := 0; len(jobs) < r.Limit && bytes < r.MaxBytes; {
		if !c.knows(len(jobs) + 1) {
			if err := w.list(ctx, c, r.Limit); err != nil {
				return nil, err
			}
		}
		if len(c.free) == len(jobs) {
			break
		}
		job, err := in.due(ctx, c.free[len(jobs)])
		if err != nil {
			return nil, err
		}
		if job.State != Ready { // a later change will tell if it becomes free
			c.free = slices.Delete(c.free, len(jobs), len(jobs)+1)
			continue
		}
		jobs = append(jobs, job)
		bytes += len(job.Value)
	}
	return jobs, nil
}

// catchUp is update for a cursor that must reach the index since, which the member's keys have reached.
func (c *queueCursor) catchUp(ctx context.Context, q Queue, since uint64) error {
	for range catchUpTries {
		if err := c.update(ctx, q); err != nil || c.index >= since {
			return err
		}
		time.Sleep(catchUpPause)
	}
	c.born = time.Time{}
	return c.update(ctx, q)
}

// due describes a job of the directory jobs, or returns the zero value if it is gone.
func (in inspector) due(ctx context.Context, id string) (JobInfo, error) {
	n, err := in.jobs.get(ctx, id)
	if err != nil || n.Key == "" {
		return JobInfo{}, err
	}
	return in.describe(ctx, jobsDir, n)
}

// listClaims returns the claims after the cursor. If a client finds many, it fills the cursor with a member's help
// instead, and returns nil.
func (w *worker) listClaims(ctx context.Context, c *queueCursor, wanted int) (*Page, error) {
	r := Read{After: c.after, KeysOnly: true, Stale: true}
	if w.AskReady != nil {
		r.Limit = fewClaims
	}
	claims, err := w.Get(ctx, w.dir(claimsDir), r)
	if err != nil || claims.After == "" {
		return &claims, err
	}
	if ids, err := w.AskReady(ctx, w.Dir, wanted); err == nil {
		for _, id := range ids {
			c.add(id)
		}
		c.atEnd = true // a client's cursor serves one look
		return nil, nil
	}
	r.Limit = 0 // for example, because the member is older
	claims, err = w.Get(ctx, w.dir(claimsDir), r)
	return &claims, err
}
