package coord

import (
	"context"
	"errors"
	"strconv"
)

// A try is counted with the claim, so that a worker's death counts too. A worker that is stopped just then has not
// touched the job, and must be able to take the claim back together with its try.

// noteRecalled is the note of a request that was recalled before it had claimed anything. No receipt looks like it.
const noteRecalled = "recalled"

// HandBack ends the claim of a job that was not started, and restores the job's count of tries. If the claim is gone
// it returns ErrRemoved.
func (c Claim) HandBack(ctx context.Context) error {
	err := c.Write(ctx, c.recording(c.undoing()...)...)
	if cause := c.cause(err); cause.Gone() && cause.Op == 1 { // somebody has removed or changed the count
		err = c.Write(ctx, c.recording(c.removal())...)
	}
	return c.unlessRepeated(ctx, c.orRemoved(err))
}

// undoing returns the operations that revert a claim. They apply at most once, because the first needs the claim.
func (c Claim) undoing() []Op {
	if c.Try == 0 {
		return []Op{c.removal()}
	}
	count := Op{Kind: Delete, Key: c.queue.key(triesDir, c.JobID), PrevValue: new(strconv.Itoa(c.Try))}
	if c.Try > 1 {
		count.Kind = Update
		count.Value = strconv.Itoa(c.Try - 1)
	}
	return []Op{c.removal(), count}
}

// abandon hands back claims that one batch has made, even if ctx has ended. If that fails, the TTL ends them.
func abandon(ctx context.Context, jobs []*Job) {
	var ops []Op
	for _, job := range jobs {
		ops = append(ops, job.undoing()...)
		if job.Lease != nil {
			job.Lease.Detach()
		}
	}
	ctx, cancel := jobs[0].cleanupContext(ctx)
	defer cancel()
	_ = jobs[0].Write(ctx, ops...)
}

// Recall returns the jobs that an earlier copy of the request q.Once has claimed, or ErrEmpty. It claims none.
//
// A cancelled copy may still be on its way, or about to write its claim, so reading the record would not be enough.
// Recall creates the record if there is none, which makes every such copy fail.
func (q Queue) Recall(ctx context.Context) ([]*Job, error) {
	_, earlier, err := q.doOnce(ctx, q.Dir, q.Once, noteRecalled)
	if err != nil {
		return nil, err
	}
	if earlier == nil {
		return nil, ErrEmpty
	}
	jobs, err := q.resumeJobs(ctx, earlier)
	if errors.Is(err, ErrEnded) {
		return nil, ErrEmpty
	}
	return jobs, err
}
