package coord

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// One batch moves at most so many jobs that have become due, and about so many bytes.
const (
	dueJobsPerBatch  = 32
	dueBytesPerBatch = 64 << 10
)

// nextIDName is the key in Dir/delayed whose writes give delayed jobs their ids.
const nextIDName = "_id"

// delayed is what the name of a key in Dir/delayed says. Names sort by the time at which they are due,
// so a worker reads only the first. That time is compared with the wall clock of whoever looks.
//
// The name has the count of tries, because workers remove the counts of jobs that are not in Dir/jobs.
// A worker of a release without delays does not look here. It gets the job when another has moved it.
type delayed struct {
	due   time.Time
	tries int
	id    string
}

// DelayedName returns the name in Dir/delayed of a job that is due at a time.
func DelayedName(due time.Time, tries int, id string) string {
	return fmt.Sprintf("%014d_%d_%s", due.Add(time.Millisecond-1).UnixMilli(), tries, id)
}

func parseDelayed(n Node) (d delayed, ok bool) {
	digits, rest, _ := strings.Cut(n.Name(), "_")
	count, id, _ := strings.Cut(rest, "_")
	millis, err1 := strconv.ParseInt(digits, 10, 64)
	tries, err2 := strconv.Atoi(count)
	return delayed{time.UnixMilli(millis), tries, id}, !n.Dir && err1 == nil && err2 == nil && isName(id)
}

// pushDelayed takes each job's id from a write of its own. So it is unique, and ranks the job by the time of Push.
func (q Queue) pushDelayed(ctx context.Context, values []string, delay time.Duration) ([]string, error) {
	nextID := Op{Kind: Set, Key: q.key(delayedDir, nextIDName)}
	nodes, _, err := q.do(ctx, slices.Repeat([]Op{nextID}, len(values))...)
	if err != nil {
		return nil, err
	}
	var ids []string
	var ops []Op
	due := time.Now().Add(delay)
	for i, value := range values {
		ids = append(ids, ID(nodes[i].Modified))
		ops = append(ops, Op{Kind: Create, Key: q.key(delayedDir, DelayedName(due, 0, ids[i])), Value: value})
	}
	if !q.inMember() { // a batch fails on a server where no worker could move the job
		ops = append(ops, nextID)
	}
	_, earlier, err := q.doOnce(ctx, q.Dir, q.Once, strings.Join(ids, "/"), ops...)
	retries := q.Once.given() && !q.inMember() // such a client must learn that no record protects it
	if q.cause(err).Reason == TooLarge && len(values) == 1 && !retries {
		_, err = q.Keys.Do(ctx, ops[0])
	}
	switch {
	case err != nil:
		return nil, err
	case earlier != nil:
		return strings.Split(earlier.note, "/"), nil
	}
	return ids, nil
}

// putOff moves a job to Dir/delayed, if the operations first succeed.
func (q Queue) putOff(ctx context.Context, first []Op, job Node, tries int, delay time.Duration) error {
	err := q.move(ctx, first, job, q.key(delayedDir, DelayedName(time.Now().Add(delay), tries, job.Name())))
	if err == nil && tries > 0 {
		q.forgetTries(ctx, job.Name())
	}
	return err
}

// nextDue returns when the first delayed job is due, or Forever, and the index of the read.
func (q Queue) nextDue(ctx context.Context) (due time.Time, index uint64, _ error) {
	for r := (Read{Limit: 1, KeysOnly: true, Stale: true}); ; {
		page, err := q.Get(ctx, q.dir(delayedDir), r)
		if q.cause(err).Reason == Denied && !q.inMember() { // a role that names only the other directories
			return Forever, 0, nil
		}
		if r.After == "" {
			index = page.Index
		}
		for _, n := range page.Children {
			if d, ok := parseDelayed(n); ok {
				return d.due, index, nil
			}
		}
		if r.After = page.After; r.After == "" {
			return Forever, index, err
		}
	}
}

// promote moves the first jobs that are due to Dir/jobs. It is no error if another worker was first.
func (q Queue) promote(ctx context.Context) error {
	var due []Node
	var ops []Op
	size := 0
	for n, err := range q.Children(ctx, q.dir(delayedDir), Read{Limit: dueJobsPerBatch, MaxBytes: dueBytesPerBatch, Stale: true}) {
		if err != nil {
			return err
		}
		d, ok := parseDelayed(n)
		if !ok {
			continue
		}
		if !Passed(d.due) {
			break
		}
		due, ops = append(due, n), append(append(ops, moving(n, q.JobKey(d.id))...), q.restoreTries(d)...)
		if size += len(n.Value); len(due) == dueJobsPerBatch || size >= dueBytesPerBatch {
			break
		}
	}
	if len(due) == 0 || len(due) > 1 && q.Write(ctx, ops...) == nil {
		return nil
	}
	return q.promoteOne(ctx, due[0])
}

func (q Queue) promoteOne(ctx context.Context, job Node) error {
	d, _ := parseDelayed(job)
	err := q.move(ctx, nil, job, q.JobKey(d.id), q.restoreTries(d)...)
	if q.cause(err).Reason == Exists {
		d.id = freeID(d.id, job)
		err = q.move(ctx, nil, job, q.JobKey(d.id), q.restoreTries(d)...)
	}
	if q.cause(err).Gone() {
		return nil
	}
	return err
}

// restoreTries returns the write of a job's count, if it has one. It must follow that of the job.
func (q Queue) restoreTries(d delayed) []Op {
	if d.tries <= 0 {
		return nil
	}
	return []Op{{Kind: Set, Key: q.key(triesDir, d.id), Value: strconv.Itoa(d.tries)}}
}
