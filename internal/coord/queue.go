package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

var (
	// ErrEmpty says that a queue has no job that is due and not claimed.
	ErrEmpty = errors.New("the queue is empty")
	// ErrNotFailed says that a queue has set aside no job with an id.
	ErrNotFailed = errors.New("no such job is set aside")
)

// The directories of a queue.
const (
	jobsDir    = "jobs"
	claimsDir  = "claims"
	triesDir   = "tries"
	failedDir  = "failed"
	delayedDir = "delayed"
	reasonsDir = failedDir + "/_reasons"
)

// Queue hands out jobs, oldest first, at least once each.
//
//	Dir/jobs/ID               a job that is due
//	Dir/claims/ID             the lease of its worker; the value is the owner
//	Dir/tries/ID              how often it was claimed, if that is newer than the job
//	Dir/delayed/DUE_TRIES_ID  a job that is not due yet
//	Dir/failed/ID             a job that has used up its tries, or that a worker has set aside
//	Dir/failed/_reasons/ID    its tries, a space and the reason, if that is newer than the job
//
// A member counts every claim. A client does so only with MaxTries or for several jobs at once, since counting needs batches.
type Queue struct {
	Store
	Dir      string
	TTL      time.Duration // of a claim
	MaxTries int           // 0 means for ever
	Once     Once
}

func (q Queue) dir(name string) string    { return child(q.Dir, name) }
func (q Queue) key(dir, id string) string { return child(q.Dir, dir+"/"+id) }

// ClaimsDir returns the directory of the claims.
func (q Queue) ClaimsDir() string { return q.dir(claimsDir) }

// JobKey returns the key of a job that is due.
func (q Queue) JobKey(id string) string { return q.key(jobsDir, id) }

// ID returns the name of the in-order key that is created at an index.
func ID(index uint64) string {
	const zeros = "00000000000000000000"
	digits := strconv.FormatUint(index, 10)
	return zeros[len(digits):] + digits
}

// Retry puts a job that was set aside back into its old place, with all its tries.
func (q Queue) Retry(ctx context.Context, id string) error {
	for {
		job, tidy, err := q.failedJob(ctx, id)
		if errors.Is(err, ErrNotFailed) {
			if earlier, err := q.recall(ctx, q.Dir, q.Once); earlier != nil || err != nil {
				return err
			}
		}
		if err != nil {
			return err
		}
		if q.Once.given() {
			_, _, err = q.doOnce(ctx, q.Dir, q.Once, id, append(moving(job, q.JobKey(id)), tidy...)...)
		} else {
			err = q.move(ctx, nil, job, q.JobKey(id), tidy...)
		}
		if !q.cause(err).Gone() {
			return err
		}
	}
}

// Drop removes a job that was set aside.
func (q Queue) Drop(ctx context.Context, id string) error {
	job, tidy, err := q.failedJob(ctx, id)
	if err != nil {
		return err
	}
	if err = q.Write(ctx, append(tidy, Op{Kind: Delete, Key: job.Key, PrevIndex: job.Modified})...); q.cause(err).Gone() {
		return ErrNotFailed
	}
	return err
}

// failedJob returns a job that was set aside, and the removal of its reason if it has one.
func (q Queue) failedJob(ctx context.Context, id string) (job Node, tidy []Op, _ error) {
	if !isName(id) {
		return job, nil, fmt.Errorf("%q is not the id of a job", id)
	}
	page, err := q.Get(ctx, q.key(failedDir, id), Read{Limit: 1})
	if err != nil || !page.Found || page.Node.Dir {
		return job, nil, cmp.Or(err, ErrNotFailed)
	}
	op, err := q.lookup(reasonsDir, 1).clearing(ctx, id)
	if op.Kind == Delete {
		tidy = []Op{op}
	}
	return page.Node, tidy, err
}

// isName reports whether text is one part of a key.
func isName(text string) bool {
	return text != "" && text != "." && text != ".." && !strings.Contains(text, "/")
}
