package coord

import (
	"context"
	"errors"
	"fmt"
	"iter"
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
)

// Queue hands out jobs, oldest first, at least once each.
//
//	Dir/jobs/ID               a job that is due
//	Dir/claims/ID             the lease of its worker; the value is the owner
//	Dir/tries/ID              how often it was claimed, if that is newer than the job
//	Dir/delayed/DUE_TRIES_ID  a job that is not due yet
//	Dir/failed/ID             a job that has used up its tries
//
// A member counts every claim. A client does so only with MaxTries, since counting needs batches.
type Queue struct {
	Store
	Dir      string
	TTL      time.Duration // of a claim
	MaxTries int           // 0 means for ever
	Once     Once
}

func (q Queue) dir(name string) string    { return child(q.Dir, name) }
func (q Queue) key(dir, id string) string { return child(q.Dir, dir+"/"+id) }

// JobKey returns the key of a job that is due.
func (q Queue) JobKey(id string) string { return q.key(jobsDir, id) }

// Push adds a job that is due after delay, and returns its id. It repeats no write that adds the job.
func (q Queue) Push(ctx context.Context, value string, delay time.Duration) (string, error) {
	if delay > 0 {
		return q.pushDelayed(ctx, value, delay)
	}
	return q.appendOnce(ctx, q.Dir, q.Once, Op{Kind: Append, Key: q.dir(jobsDir), Value: value})
}

// ID returns the name of the in-order key that is created at an index.
func ID(index uint64) string {
	const zeros = "00000000000000000000"
	digits := strconv.FormatUint(index, 10)
	return zeros[len(digits):] + digits
}

// Failed yields the jobs that are set aside, oldest first. An error ends the sequence.
func (q Queue) Failed(ctx context.Context, r Read) iter.Seq2[Node, error] {
	return func(yield func(Node, error) bool) {
		for n, err := range q.Children(ctx, q.dir(failedDir), r) {
			if !n.Dir && !yield(n, err) {
				return
			}
		}
	}
}

// Retry puts a job that was set aside back into its old place, with all its tries.
func (q Queue) Retry(ctx context.Context, id string) error {
	for {
		job, err := q.failedJob(ctx, id)
		if errors.Is(err, ErrNotFailed) {
			if earlier, err := q.recall(ctx, q.Dir, q.Once); earlier != nil || err != nil {
				return err
			}
		}
		if err != nil {
			return err
		}
		if q.Once.given() {
			_, _, err = q.doOnce(ctx, q.Dir, q.Once, id, moving(job, q.JobKey(id))...)
		} else {
			err = q.move(ctx, nil, job, q.JobKey(id))
		}
		if !q.cause(err).Gone() {
			return err
		}
	}
}

// Drop removes a job that was set aside.
func (q Queue) Drop(ctx context.Context, id string) error {
	job, err := q.failedJob(ctx, id)
	if err != nil {
		return err
	}
	if err = q.Write(ctx, Op{Kind: Delete, Key: job.Key, PrevIndex: job.Modified}); q.cause(err).Gone() {
		return ErrNotFailed
	}
	return err
}

func (q Queue) failedJob(ctx context.Context, id string) (Node, error) {
	if !isName(id) {
		return Node{}, fmt.Errorf("%q is not the id of a job", id)
	}
	page, err := q.Get(ctx, q.key(failedDir, id), Read{Limit: 1})
	if err == nil && (!page.Found || page.Node.Dir) {
		err = ErrNotFailed
	}
	return page.Node, err
}

// isName reports whether text is one part of a key.
func isName(text string) bool {
	return text != "" && text != "." && text != ".." && !strings.Contains(text, "/")
}
