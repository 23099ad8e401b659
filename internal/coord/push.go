package coord

import (
	"context"
	"fmt"
	"time"
)

// MaxBatch is the most jobs that one call adds, claims, renews or finishes.
const MaxBatch = 100

func checkBatch(n int) error {
	if n < 1 || n > MaxBatch {
		return fmt.Errorf("a batch has from 1 to %d jobs, not %d", MaxBatch, n)
	}
	return nil
}

// Push adds all jobs or none, to be due after delay, and returns their ids. It repeats no write that adds a job.
func (q Queue) Push(ctx context.Context, delay time.Duration, values ...string) ([]string, error) {
	if err := checkBatch(len(values)); err != nil {
		return nil, err
	}
	ctx = WithPush(ctx)
	if delay > 0 {
		return q.pushDelayed(ctx, values, delay)
	}
	ops := make([]Op, len(values))
	for i, value := range values {
		ops[i] = Op{Kind: Append, Key: q.dir(jobsDir), Value: value}
	}
	return q.appendAll(ctx, q.Dir, q.Once, ops...)
}

// PushDir returns the directory in which Push writes.
func (q Queue) PushDir(delay time.Duration) string {
	if delay > 0 {
		return q.dir(delayedDir)
	}
	return q.dir(jobsDir)
}

// appendAll is doOnce for Appends to one directory, and returns the names of the keys.
func (s Store) appendAll(ctx context.Context, dir string, o Once, ops ...Op) ([]string, error) {
	nodes, earlier, err := s.doOnce(ctx, dir, o, "", ops...)
	if err != nil {
		return nil, err
	}
	names := make([]string, len(ops))
	for i := range names {
		if earlier == nil {
			names[i] = nodes[i].Name()
		} else { // the indexes of a batch are evenly spaced
			names[i] = ID(earlier.Created + (earlier.Modified-earlier.Created)*uint64(i+1)/uint64(len(ops)+1))
		}
	}
	return names, nil
}
