package coord

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// awaitFirst is awaitJobs for the first of several queues that has a job.
func awaitFirst(ctx context.Context, workers []*worker, until time.Time) (*worker, []string, error) {
	if len(workers) == 1 {
		ids, err := workers[0].awaitJobs(ctx, until)
		return workers[0], ids, err
	}
	if w := workers[0]; w.inMember() { // an old copy could lack an urgent job; the queues of a request are in one group
		if _, err := w.Sync(ctx, w.Dir); err != nil {
			return nil, nil, err
		}
	}
	if w, ids, err := lookInOrder(ctx, workers); w != nil || err != nil {
		return w, ids, err
	}
	if Passed(until) {
		return nil, nil, ErrEmpty
	}
	woken, ids, err := awaitAny(ctx, workers, until)
	if err != nil {
		return nil, nil, err
	}
	if w, urgent, err := lookInOrder(ctx, workers[:woken]); w != nil || err != nil {
		workers[woken].settle(ids, nil)
		return w, urgent, err
	}
	return workers[woken], ids, nil
}

// lookInOrder returns the first worker that finds jobs, or nil.
func lookInOrder(ctx context.Context, workers []*worker) (*worker, []string, error) {
	for _, w := range workers {
		if s, err := w.look(ctx); s.ids != nil || err != nil {
			return w, s.ids, err
		}
	}
	return nil, nil, nil
}

// awaitAny waits in the line of each queue, and returns the position of a worker that has found jobs.
func awaitAny(ctx context.Context, workers []*worker, until time.Time) (int, []string, error) {
	workers[0].beforeWait()
	waiting, stop := context.WithCancelCause(ctx)
	found := make([][]string, len(workers))
	var waits sync.WaitGroup
	for i, w := range workers {
		w.BeforeWait = nil // it is not safe for concurrent use
		waits.Go(func() {
			var err error
			if found[i], err = w.awaitJobs(waiting, until); !errors.Is(err, ErrEmpty) {
				stop(err)
			}
		})
	}
	waits.Wait()
	stop(ErrEmpty)
	first := slices.IndexFunc(found, func(ids []string) bool { return ids != nil })
	if first < 0 {
		return 0, nil, cmp.Or(ctx.Err(), context.Cause(waiting))
	}
	for i := first + 1; i < len(workers); i++ {
		workers[i].settle(found[i], nil)
	}
	return first, found[first], nil
}
