package coord

import (
	"context"
	"errors"
	"strings"
)

// Cancel removes a job and returns the state that it had, or ErrNoJob. The claim goes in the same batch, so a
// worker of any release learns of it as of an expiry.
func (q Queue) Cancel(ctx context.Context, id string) (was Outcome, _ error) {
	for unknown := false; ; {
		job, err := q.Job(ctx, id)
		if errors.Is(err, ErrNoJob) {
			if earlier, err := q.recall(ctx, q.Dir, q.Once); earlier != nil || unknown || err != nil {
				return cancelledState(earlier, was), err
			}
		}
		if err != nil {
			return "", err
		}
		q.leaveTrace(ctx)
		was = job.State
		ops := []Op{{Kind: Delete, Key: job.Key, PrevIndex: job.Modified}}
		for _, dir := range map[string][]string{jobsDir: {claimsDir, triesDir}, failedDir: {reasonsDir}}[job.dir] {
			op, err := q.lookup(dir, 1).clearing(ctx, id)
			if err != nil {
				return "", err
			}
			if ops = append(ops, op); dir == claimsDir && op.Kind == Delete { // also a claim that has just come
				was = Claimed
			}
		}
		if earlier, err := q.repeatOnce(ctx, &unknown, id+"/"+string(was), ops...); !q.cause(err).conflict() {
			return cancelledState(earlier, was), err
		}
	}
}

// cancelledState returns the state in the record of a Cancel, or seen if there is no record. That of an older member has no state.
func cancelledState(earlier *record, seen Outcome) Outcome {
	if earlier == nil {
		return seen
	}
	_, state, _ := strings.Cut(earlier.note, "/")
	return Outcome(state)
}

// Purge removes all jobs and claims in one batch. It leaves the records of requests, so that a repeat
// adds no job again. It repeats no write that may have been applied, which would remove newer jobs.
func (q Queue) Purge(ctx context.Context) error {
	q.leaveTrace(ctx)
	for {
		var ops []Op
		for _, dir := range []string{jobsDir, claimsDir, triesDir, delayedDir, failedDir} {
			page, err := q.Get(ctx, q.dir(dir), Read{Limit: 1, KeysOnly: true})
			if err != nil {
				return err
			}
			op := Op{Kind: Check, Key: q.dir(dir), Absent: true}
			if page.Found {
				op = Op{Kind: Delete, Key: op.Key, Recursive: true}
			}
			ops = append(ops, op)
		}
		if _, _, err := q.doOnce(ctx, q.Dir, q.Once, "purged", ops...); !q.cause(err).conflict() {
			return err
		}
	}
}

// repeatOnce is doOnce, which a client repeats. It sets unknown if a failed attempt may have been applied.
func (q Queue) repeatOnce(ctx context.Context, unknown *bool, note string, ops ...Op) (earlier *record, err error) {
	_, err = Retry(ctx, q.Store, func() (nodes []Node, err error) {
		nodes, earlier, err = q.doOnce(ctx, q.Dir, q.Once, note, ops...)
		*unknown = *unknown || q.cause(err).Unknown
		return nodes, err
	})
	return earlier, err
}
