package coord

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"
)

// noteOf returns what the idempotency record of a claim stores, so that a retry gets the same jobs: their
// receipts, joined by slashes. If the queue is not the request's own, two slashes and its directory follow.
func (w *worker) noteOf(jobs []*Job) string {
	if !w.Once.given() {
		return ""
	}
	var parts []string
	for _, job := range jobs {
		parts = append(parts, job.Receipt())
	}
	if w.Dir != w.home {
		parts = append(parts, "", w.Dir)
	}
	return strings.Join(parts, "/")
}

// recallJobs returns the jobs that an earlier copy of the request has claimed, or nil.
func (q Queue) recallJobs(ctx context.Context) ([]*Job, error) {
	earlier, err := q.recall(ctx, q.Dir, q.Once)
	if earlier == nil {
		return nil, err
	}
	return q.resumeJobs(ctx, earlier)
}

// resumeJobs renews the claims that a record names. It leaves out those that have ended, and returns ErrEnded if all have.
func (q Queue) resumeJobs(ctx context.Context, r *record) (jobs []*Job, _ error) {
	if r.note == noteRecalled {
		return nil, ErrEnded
	}
	receipts, dir, _ := strings.Cut(r.note, "//")
	q.Dir = cmp.Or(dir, q.Dir)
	for receipt := range strings.SplitSeq(receipts, "/") {
		if job, err := q.resumeJob(ctx, receipt); err == nil {
			jobs = append(jobs, job)
		} else if !errors.Is(err, ErrEnded) {
			return nil, err
		}
	}
	if jobs == nil {
		return nil, ErrEnded
	}
	return jobs, nil
}

func (q Queue) resumeJob(ctx context.Context, receipt string) (*Job, error) {
	claim, err := q.ClaimOf(receipt)
	if err != nil {
		return nil, ErrOtherRequest
	}
	sent := time.Now()
	n, err := claim.prolong(ctx)
	if errors.Is(err, ErrRemoved) {
		return nil, ErrEnded
	}
	if err != nil {
		return nil, err
	}
	page, err := q.Get(ctx, q.JobKey(claim.JobID), Read{Limit: 1, Stale: true})
	if err != nil || !page.Found {
		return nil, cmp.Or(err, ErrEnded)
	}
	return &Job{claim, claim.lease(ctx, n.Created, sent), page.Node.Value}, nil
}
