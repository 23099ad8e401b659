package coord

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"time"
)

var (
	errOvertaken = errors.New("another worker has taken the job")
	errSetAside  = errors.New("the job had no try left, and is set aside")
)

// Job is a claimed job. A client renews the lease; a member leaves that to its own client.
type Job struct {
	Claim
	Lease *Lease
	Value string
}

// Claim waits for the oldest job that is due, and claims it. At until it returns ErrEmpty.
func (q Queue) Claim(ctx context.Context, until time.Time) (_ *Job, err error) {
	if q.TTL, err = checkTTL(q.TTL); err != nil {
		return nil, err
	}
	if job, err := q.recallJob(ctx); job != nil || err != nil {
		return job, err
	}
	w := worker{Queue: q}
	if q.inMember() {
		w.shared = q.Local.queues.enter(q.Dir)
		defer q.Local.queues.leave(q.Dir, maxIdleQueues)
	}
	for {
		id, err := w.awaitJob(ctx, until)
		if errors.Is(err, ErrEmpty) { // another copy of the request may have got a job meanwhile
			if job, err := q.recallJob(ctx); job != nil || err != nil {
				return job, err
			}
		}
		if err != nil {
			return nil, err
		}
		job, err := q.take(ctx, id)
		w.settle(id, err == nil && job.JobID == id || errors.Is(err, errOvertaken))
		switch {
		case errors.Is(err, errOvertaken):
			w.lost++
			w.others.yield(ctx, q.Store)
		case !errors.Is(err, errSetAside) && !errors.Is(err, ErrLost): // ErrLost: this process was too slow
			return job, err
		}
	}
}

// counts reports whether this worker's claims are counted.
func (q Queue) counts() bool { return q.MaxTries > 0 || q.inMember() }

func (q Queue) take(ctx context.Context, id string) (*Job, error) {
	if q.counts() {
		return q.takeCounted(ctx, id)
	}
	return Retry(ctx, q.Store, func() (*Job, error) { return q.takePlain(ctx, id) })
}

// takePlain needs no batch. It reads the job after claiming it, since another worker may just have finished it.
func (q Queue) takePlain(ctx context.Context, id string) (*Job, error) {
	claim := q.newClaim(id, 0)
	lease, _, err := claim.create(ctx, q.Dir, Once{}, "")
	if q.cause(err).Reason == Exists {
		return nil, errOvertaken
	}
	if err != nil {
		return nil, err
	}
	page, err := q.Keys.Get(ctx, q.JobKey(id), Read{Limit: 1})
	if err = cmp.Or(err, lease.Err()); err == nil && !page.Found {
		err = errOvertaken
	}
	if err != nil {
		lease.Abort(ctx)
		return nil, err
	}
	return &Job{claim, lease, page.Node.Value}, nil
}

// takeCounted claims a job and counts the try in one batch, so that a worker's death counts too.
func (q Queue) takeCounted(ctx context.Context, id string) (*Job, error) {
	job, before, count, err := q.readJob(ctx, id)
	if err != nil {
		return nil, err
	}
	if q.MaxTries > 0 && before >= q.MaxTries {
		err = q.setAside(ctx, Op{Kind: Check, Key: q.key(claimsDir, id), Absent: true}, job)
		if q.cause(err).conflict() {
			return nil, errOvertaken
		}
		return nil, cmp.Or(err, errSetAside)
	}
	claim := q.newClaim(id, before+1)
	count.Value = strconv.Itoa(claim.Try)
	sent := time.Now()
	token, earlier, err := q.writeClaim(ctx, claim,
		Op{Kind: Create, Key: claim.Key, Value: claim.Value, TTL: claim.TTL}, Op{Kind: Check, Key: job.Key, PrevIndex: job.Modified}, count)
	switch {
	case earlier != nil:
		return q.resumeJob(ctx, earlier)
	case err != nil:
		return nil, err
	case q.inMember() && ctx.Err() != nil && !q.Once.given(): // nobody would hear of the job
		claim.CleanUp(ctx)
		return nil, ctx.Err()
	}
	lease := claim.lease(ctx, token, sent)
	if err := lease.Err(); err != nil && !q.inMember() {
		lease.Abort(ctx)
		return nil, err
	}
	return &Job{claim, lease, job.Value}, nil
}

// readJob returns a job, how often it was counted, and the write of a new count, which fails if
// the count has changed since.
func (q Queue) readJob(ctx context.Context, id string) (job Node, tries int, count Op, _ error) {
	page, err := q.Get(ctx, q.JobKey(id), Read{Limit: 1, Stale: true})
	if err != nil || !page.Found {
		return job, 0, count, cmp.Or(err, errOvertaken)
	}
	job, count = page.Node, Op{Kind: Create, Key: q.key(triesDir, id)}
	if page, err = q.Get(ctx, count.Key, Read{Limit: 1, Stale: true}); page.Found {
		count.Kind, count.PrevIndex = Update, page.Node.Modified
	}
	if page.Node.Modified > job.Modified { // an older count is that of an earlier job with this id
		tries, _ = strconv.Atoi(page.Node.Value)
	}
	return job, max(tries, 0), count, err
}

// writeClaim applies a batch that begins with the creation of a claim, and returns the token. Each
// attempt is awaited even if ctx ends: a try that is counted should reach the caller.
func (q Queue) writeClaim(ctx context.Context, claim Claim, ops ...Op) (token uint64, earlier *record, err error) {
	if err := ctx.Err(); err != nil {
		return 0, nil, err
	}
	unknown := false
	nodes, err := Retry(ctx, q.Store, func() (nodes []Node, err error) {
		nodes, earlier, err = q.doOnce(context.WithoutCancel(ctx), q.Dir, q.Once, claim.Receipt(), ops...)
		unknown = unknown || q.cause(err).Unknown
		return nodes, err
	})
	switch {
	case earlier != nil:
		return 0, earlier, nil
	case err == nil:
		return nodes[0].Created, nil, nil
	case q.cause(err).conflict() && !unknown:
		return 0, nil, errOvertaken
	case q.cause(err).conflict():
		var page Page
		if page, err = q.Get(ctx, claim.Key, Read{Limit: 1}); err == nil && page.Node.Value == claim.Value {
			return page.Node.Created, nil, nil
		}
		err = cmp.Or(err, errOvertaken)
	}
	if unknown && !q.Once.given() {
		claim.CleanUp(ctx)
	}
	return 0, nil, err
}

// recallJob returns the job that an earlier copy of the request has claimed, or nil.
func (q Queue) recallJob(ctx context.Context) (*Job, error) {
	earlier, err := q.recall(ctx, q.Dir, q.Once)
	if earlier == nil {
		return nil, err
	}
	return q.resumeJob(ctx, earlier)
}

// resumeJob renews the claim that a record names.
func (q Queue) resumeJob(ctx context.Context, r *record) (*Job, error) {
	claim, err := q.ClaimOf(r.note)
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
