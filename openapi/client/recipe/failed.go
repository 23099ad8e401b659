package recipe

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/openapi/client"
)

// ErrNotFailed says that a queue has set aside no job with an id.
var ErrNotFailed = errors.New("no such job is set aside")

// errSetAside says that a claimed job had no try left.
var errSetAside = errors.New("the job is set aside")

// FailedJob is a job that was set aside; see [Queue.MaxTries].
type FailedJob struct {
	ID    string `json:"id"`
	Value string `json:"value"`
}

// count records a try of a job that was just claimed, or sets the job aside and returns errSetAside.
// Counting comes before the work, so that a worker's death counts too. It releases the claim on
// any error. claimed has the ids of the jobs that others are working on.
func (j *Job) count(ctx context.Context, claimed map[string]bool) (*Job, error) {
	before, err := j.triesBefore(ctx, claimed)
	// Only the lease limits the writes: a try that is counted must reach the caller.
	switch held := j.Context(); {
	case err != nil:
	case before >= j.queue.MaxTries:
		if err = j.setAside(held); err == nil {
			err = errSetAside
		}
	default:
		j.Try = before + 1
		_, err = retry(held, func() (*client.Events, error) {
			return j.client.Batch(held, j.Guard(), client.Op{Op: client.OpSet, Key: j.queue.triesKey(j.ID), Value: strconv.Itoa(j.Try)})
		})
	}
	if err == nil {
		return j, nil
	}
	if lost := j.Err(); lost != nil {
		err = lost
	}
	j.abort(ctx)
	return nil, err
}

// triesBefore returns how often the job was counted. It also removes the counts that workers without
// MaxTries, and acknowledgements by receipt, have left: an older job without a claim is probably done.
func (j *Job) triesBefore(ctx context.Context, claimed map[string]bool) (tries int, _ error) {
	l, err := list(ctx, j.client, j.queue.triesKey(""))
	for _, n := range l.nodes {
		switch id := path.Base(n.Key); {
		case id == j.ID && n.ModifiedIndex > j.modified: // an older count is that of an earlier job with this id
			tries, _ = strconv.Atoi(n.Value)
		case id < j.ID && !claimed[id]:
			j.queue.forgetTries(ctx, id)
		}
	}
	return max(tries, 0), err
}

// forgetTries removes the count of a job that is gone. If that fails, a later claim does it.
func (q Queue) forgetTries(ctx context.Context, id string) {
	_, _ = q.Client.Batch(ctx,
		client.Op{Op: client.OpCheck, Key: q.jobKey(id), PrevExist: new(false)},
		client.Op{Op: client.OpDelete, Key: q.triesKey(id)})
}

// Fail ends the lease of a job that could not be done. After the last of [Queue.MaxTries] it sets the
// job aside, and otherwise gives it back. After an error, the next worker to claim the job does that.
func (j *Job) Fail(ctx context.Context) (setAside bool, _ error) {
	if j.Try == 0 || j.Try < j.queue.MaxTries {
		return false, j.Release(ctx)
	}
	err := j.setAside(ctx)
	j.abort(ctx)
	if isGone(err) {
		err = errRemoved
	}
	return err == nil, err
}

// setAside moves the job to Dir/failed, if the claim is still held.
func (j *Job) setAside(ctx context.Context) error {
	job := &client.Node{Key: j.queue.jobKey(j.ID), Value: j.Value, ModifiedIndex: j.modified}
	err := move(ctx, j.client, job, j.queue.failedKey(j.ID), j.Guard())
	if errors.Is(err, client.ErrKeyExists) { // an id that somebody chose, and has used before
		err = move(ctx, j.client, job, j.queue.failedKey(fmt.Sprint(j.ID, "-", j.token)), j.Guard())
	}
	if err == nil {
		j.queue.forgetTries(ctx, j.ID)
	}
	return err
}

// Failed yields the jobs that are set aside, oldest first. An error ends the sequence.
func (q Queue) Failed(ctx context.Context) iter.Seq2[FailedJob, error] {
	return func(yield func(FailedJob, error) bool) {
		for n, err := range q.Client.List(ctx, q.failedKey(""), &client.GetOptions{Quorum: true, Base64: true}) {
			if err != nil {
				if !isGone(err) {
					yield(FailedJob{}, err)
				}
				return
			}
			if !n.Dir && !yield(FailedJob{ID: path.Base(n.Key), Value: n.Value}, nil) {
				return
			}
		}
	}
}

// Retry puts a job that was set aside back into its old place, with all its tries.
// It returns [ErrNotFailed] if there is no such job.
func (q Queue) Retry(ctx context.Context, id string) error {
	if strings.Contains(id, "/") || client.CleanKey(id) == "/" {
		return fmt.Errorf("%q is not the id of a job", id)
	}
	r, err := retry(ctx, func() (*client.Response, error) {
		return q.Client.Get(ctx, q.failedKey(id), &client.GetOptions{Quorum: true, Base64: true})
	})
	if err == nil {
		err = move(ctx, q.Client, r.Node, q.jobKey(id))
	}
	if isGone(err) {
		return ErrNotFailed
	}
	return err
}
