package coord

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"time"
)

var errOvertaken = errors.New("another worker has taken the job")

// maxClaimedBytes is the size of values that a batch of claims exceeds only with its first job. So
// the batch that finishes the jobs stays within the store's limit.
const maxClaimedBytes = 4 << 20

// Job is a claimed job. A client renews the lease; a member leaves that to its own client.
type Job struct {
	Claim
	Lease *Lease
	Value string
}

// Claim waits for a job that is due, and claims up to count of the oldest. At until it returns ErrEmpty.
// also has the directories of more queues. All jobs are from the first queue that has any.
func (q Queue) Claim(ctx context.Context, until time.Time, count int, also ...string) (_ []*Job, err error) {
	q.TTL, err = checkTTL(q.TTL)
	if err = cmp.Or(err, checkBatch(count)); err != nil {
		return nil, err
	}
	if jobs, err := q.recallJobs(ctx); jobs != nil || err != nil {
		return jobs, err
	}
	if count > 1 {
		q.AwaitRemoval = nil // a watch for each job would cost more than the batch saves
	}
	var workers []*worker
	for _, dir := range append([]string{q.Dir}, also...) {
		w := &worker{Queue: q, count: count, home: q.Dir}
		if w.Dir = dir; q.inMember() {
			w.shared = q.Local.queues.enter(dir)
			defer q.Local.queues.leave(dir, maxIdleQueues)
		}
		workers = append(workers, w)
	}
	for {
		w, ids, err := awaitFirst(ctx, workers, until)
		if errors.Is(err, ErrEmpty) { // another copy of the request may have got a job meanwhile
			if jobs, err := q.recallJobs(ctx); jobs != nil || err != nil {
				return jobs, err
			}
		}
		if err != nil {
			return nil, err
		}
		jobs, earlier, err := w.take(ctx, ids)
		switch {
		case earlier != nil:
			return q.resumeJobs(ctx, earlier)
		case errors.Is(err, errOvertaken):
			w.lost++
			w.others.yield(ctx, q.Store)
		case jobs != nil || err != nil && !errors.Is(err, ErrLost): // ErrLost: this process was too slow
			return jobs, err
		}
	}
}

// counts reports whether this worker's claims are counted.
func (w *worker) counts() bool { return w.MaxTries > 0 || w.count > 1 || w.inMember() }

// take claims some of the jobs, and settles all. It returns nothing if it has only set jobs aside.
func (w *worker) take(ctx context.Context, ids []string) ([]*Job, *record, error) {
	if !w.counts() {
		jobs, err := Retry(ctx, w.Store, func() ([]*Job, error) { return w.takePlain(ctx, ids[0]) })
		return jobs, nil, err
	}
	taken := make(map[string]bool, len(ids))
	defer w.settle(ids, taken)
	jobs, ops, err := w.prepare(ctx, ids, taken)
	if jobs == nil {
		return nil, nil, err
	}
	earlier, err := w.writeClaims(ctx, jobs, ops)
	for _, job := range jobs {
		taken[job.JobID] = err == nil && earlier == nil || errors.Is(err, errOvertaken) && (len(jobs) == 1 || w.isClaimed(ctx, job.JobID))
	}
	if err != nil || earlier != nil {
		return nil, earlier, err
	}
	return jobs, nil, nil
}

// isClaimed tells a member's cursor which jobs have made a batch fail. A client has no use for that.
func (w *worker) isClaimed(ctx context.Context, id string) bool {
	if !w.inMember() {
		return false
	}
	claim, _ := w.lookup(claimsDir, 1).get(ctx, id) // after an error, the next attempt finds out
	return claim.Key != ""
}

// takePlain needs no batch. It reads the job after claiming it, since another worker may just have finished it.
func (q Queue) takePlain(ctx context.Context, id string) ([]*Job, error) {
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
	return []*Job{{claim, lease, page.Node.Value}}, nil
}

// prepare returns jobs without leases, and the batch that claims them. The batch counts the tries, so that a worker's
// death counts too. prepare sets aside the jobs that have no try left, and notes in taken those that others have got.
//
// A job gets its last try alone. A job that kills its worker uses up a try of each job in its batch, and the same
// batch would form again until all had failed. With MaxTries 1 that rule would leave no batches at all.
func (w *worker) prepare(ctx context.Context, ids []string, taken map[string]bool) (jobs []*Job, ops []Op, _ error) {
	in, size := w.inspector(len(ids)), 0
	ops = make([]Op, 0, 3*len(ids))
	for _, id := range ids {
		job, count, err := in.counted(ctx, id)
		tries, _ := noteOn(job, count)
		spent := w.MaxTries > 0 && tries >= w.MaxTries
		if spent {
			err = w.setAside(ctx, []Op{{Kind: Check, Key: w.key(claimsDir, id), Absent: true}}, job, tries, "")
		}
		switch {
		case err == nil && job.Key == "", w.cause(err).conflict():
			taken[id] = true
			continue
		case err != nil:
			return nil, nil, err
		case spent:
			continue
		}
		alone := tries > 0 && tries+1 == w.MaxTries
		if size += len(job.Value); (alone || size > maxClaimedBytes) && jobs != nil {
			break
		}
		claim := w.newClaim(id, tries+1)
		counting := Op{Kind: Create, Key: w.key(triesDir, id), Value: strconv.Itoa(claim.Try)}
		if count.Key != "" {
			counting.Kind, counting.PrevIndex = Update, count.Modified
		}
		jobs = append(jobs, &Job{Claim: claim, Value: job.Value})
		ops = append(ops, Op{Kind: Create, Key: claim.Key, Value: claim.Value, TTL: claim.TTL}, Op{Kind: Check, Key: job.Key, PrevIndex: job.Modified}, counting)
		if alone {
			break
		}
	}
	if jobs == nil && len(taken) > 0 {
		return nil, nil, errOvertaken
	}
	return jobs, ops, nil
}

// writeClaims applies the batch of prepare, and gives the jobs their leases. Each attempt is awaited even
// if ctx ends, because only claims that are known can be handed back.
func (w *worker) writeClaims(ctx context.Context, jobs []*Job, ops []Op) (earlier *record, _ error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	sent, unknown := time.Now(), false
	nodes, err := Retry(ctx, w.Store, func() (nodes []Node, err error) {
		nodes, earlier, err = w.doOnce(context.WithoutCancel(ctx), w.home, w.Once, w.noteOf(jobs), ops...)
		unknown = unknown || w.cause(err).Unknown
		return nodes, err
	})
	switch {
	case earlier != nil:
		return earlier, nil
	case w.cause(err).conflict() && !unknown:
		return nil, errOvertaken
	case w.cause(err).conflict():
		err = w.adopt(ctx, jobs, sent)
	case err == nil:
		for i, job := range jobs {
			job.Lease = job.lease(ctx, nodes[2*i].Created, sent) // a check has no node
		}
	case !unknown:
		return nil, err
	}
	switch {
	case w.Once.given(): // a repeat can get the jobs
		return nil, err
	case err == nil && w.inMember():
		err = ctx.Err() // nobody would hear of the jobs
	case err == nil:
		err = cmp.Or(ctx.Err(), jobs[0].Lease.Err())
	}
	if err != nil {
		abandon(ctx, jobs)
	}
	return nil, err
}

// adopt gives the jobs their leases if an attempt without a response has claimed them.
func (w *worker) adopt(ctx context.Context, jobs []*Job, sent time.Time) error {
	claims := w.lookup(claimsDir, len(jobs))
	for _, job := range jobs {
		n, err := claims.get(ctx, job.JobID)
		if n.Value != job.Claim.Value {
			return cmp.Or(err, errOvertaken)
		}
		job.Lease = job.lease(ctx, n.Created, sent)
	}
	return nil
}
