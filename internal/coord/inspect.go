package coord

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ErrNoJob says that a queue has no job with an id.
var ErrNoJob = errors.New("the queue has no such job; it may be done or cancelled")

// JobInfo describes a job in any state.
type JobInfo struct {
	Node
	ID     string
	State  Outcome
	Tries  int       // the claims that were counted
	Due    time.Time // of a job in Dir/delayed
	Reason string    // of a failed job, if its worker gave one

	dir string
}

// Position returns the Read.After with which Jobs goes on after the job.
func (j JobInfo) Position() string { return j.dir + ":" + j.Name() }

// Jobs yields the jobs that are due or claimed, oldest first, then the delayed jobs as they become due,
// then the failed jobs. A job that moves meanwhile may come twice, or not at all. An error ends the sequence.
func (q Queue) Jobs(ctx context.Context, r Read) iter.Seq2[JobInfo, error] {
	dirs := []string{jobsDir, delayedDir, failedDir}
	if dir, name, found := strings.Cut(r.After, ":"); found && slices.Contains(dirs, dir) && (name == "" || isName(name)) {
		dirs, r.After = dirs[slices.Index(dirs, dir):], name
	}
	return q.jobsIn(ctx, r, dirs...)
}

// Failed yields the jobs that are set aside, oldest first. r.After is an id. An error ends the sequence.
func (q Queue) Failed(ctx context.Context, r Read) iter.Seq2[JobInfo, error] {
	return q.jobsIn(ctx, r, failedDir)
}

func (q Queue) jobsIn(ctx context.Context, first Read, dirs ...string) iter.Seq2[JobInfo, error] {
	return func(yield func(JobInfo, error) bool) {
		r, in := first, q.inspector(first.Limit)
		for _, dir := range dirs {
			for n, err := range q.Children(ctx, q.dir(dir), r) {
				var job JobInfo
				if err == nil {
					job, err = in.describe(ctx, dir, n)
				}
				if (job.ID != "" || err != nil) && !yield(job, err) || err != nil {
					return
				}
			}
			r.After = ""
		}
	}
}

// inspector reads the keys that belong to jobs.
type inspector struct{ jobs, claims, tries, reasons *lookup }

// inspector returns an inspector for about n jobs.
func (q Queue) inspector(n int) inspector {
	return inspector{q.lookup(jobsDir, n), q.lookup(claimsDir, n), q.lookup(triesDir, n), q.lookup(reasonsDir, n)}
}

// counted returns a job that is due and its count of tries. Each is the zero value if it is missing.
func (in inspector) counted(ctx context.Context, id string) (job, count Node, err error) {
	if job, err = in.jobs.get(ctx, id); job.Key != "" {
		count, err = in.tries.get(ctx, id)
	}
	return job, count, err
}

// describe returns the zero value for a key that is no job.
func (in inspector) describe(ctx context.Context, dir string, n Node) (JobInfo, error) {
	job := JobInfo{Node: n, ID: n.Name(), State: Ready, dir: dir}
	switch d, isDelayed := parseDelayed(n); {
	case n.Dir, dir == delayedDir && !isDelayed:
		return JobInfo{}, nil
	case dir == delayedDir:
		if job.ID, job.Tries, job.Due = d.id, d.tries, d.due; !Passed(d.due) {
			job.State = Delayed
		}
		return job, nil
	case dir == failedDir:
		note, err := in.reasons.get(ctx, job.ID)
		job.State = Failed
		job.Tries, job.Reason = noteOn(n, note)
		return job, err
	}
	claim, err := in.claims.get(ctx, job.ID)
	if err != nil {
		return job, err
	}
	if claim.Key != "" {
		job.State = Claimed
	}
	count, err := in.tries.get(ctx, job.ID)
	job.Tries, _ = noteOn(n, count)
	return job, err
}

// noteOn reads a job's key in triesDir or reasonsDir. A key that is older than the job is a leftover.
func noteOn(job, note Node) (tries int, reason string) {
	if note.Modified <= job.Modified {
		return 0, ""
	}
	digits, reason, _ := strings.Cut(note.Value, " ")
	tries, _ = strconv.Atoi(digits)
	return max(tries, 0), reason
}

// Job returns the job with an id, or ErrNoJob. Unless the job is due or failed, it reads the names of the
// delayed jobs, which are not in the order of their ids.
func (q Queue) Job(ctx context.Context, id string) (JobInfo, error) {
	if !isName(id) {
		return JobInfo{}, fmt.Errorf("%q is not the id of a job", id)
	}
	for first := true; ; first = false {
		index, err := q.Sync(ctx, q.Dir)
		if err != nil {
			return JobInfo{}, err
		}
		if job, err := q.find(ctx, id); job.ID != "" || err != nil {
			return job, err
		}
		// The job may have moved to where the search had been. Without the history, a second search has to do.
		if moved, known := q.hasChanged(ctx, id, index); !moved && (known || !first) {
			return JobInfo{}, ErrNoJob
		}
	}
}

// find returns the zero value if it has not seen the job.
func (q Queue) find(ctx context.Context, id string) (JobInfo, error) {
	read := func(dir, name string) (JobInfo, error) {
		n, err := q.lookup(dir, 1).get(ctx, name)
		if n.Key == "" || strings.HasPrefix(name, "_") {
			return JobInfo{}, err
		}
		return q.inspector(1).describe(ctx, dir, n)
	}
	for _, dir := range []string{jobsDir, failedDir} {
		if job, err := read(dir, id); job.ID != "" || err != nil {
			return job, err
		}
	}
	for n, err := range q.Children(ctx, q.dir(delayedDir), Read{Limit: countPage, KeysOnly: true, Stale: true}) {
		if err != nil {
			return JobInfo{}, err
		}
		if d, ok := parseDelayed(n); ok && d.id == id {
			return read(delayedDir, n.Name())
		}
	}
	return JobInfo{}, nil
}

// hasChanged reports whether the job has come to Dir/jobs or left it after an index, as it does in each move.
func (q Queue) hasChanged(ctx context.Context, id string, index uint64) (changed, known bool) {
	changes, _, err := q.Keys.Changes(ctx, q.JobKey(id), index, 1, 0)
	return len(changes) > 0, err == nil
}
