package recipe

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// ErrEmpty says that a queue has no job that is not claimed.
var ErrEmpty = errors.New("the queue is empty")

// errOvertaken says that another worker was first to claim a job.
var errOvertaken = errors.New("another worker has taken the job")

// A page of jobs covers the claimed ones and a few more, so the cost of a Pop does not depend on
// the length of the queue.
const (
	freeJobsPerPage = 4
	maxJobsPerPage  = 1000
)

// Queue hands out jobs, oldest first, at least once each.
//
// A job is Dir/jobs/ID, and its worker holds the lease Dir/claims/ID. If the
// worker dies or is paused for longer than TTL, another gets the job. So the
// work must be harmless to repeat, or be fenced with [Lease.Token].
//
// A worker that others keep beating to the jobs pauses before it looks again,
// for 250 ms at most.
//
// With MaxTries, each claim is counted in Dir/tries/ID, however it ends, and a
// job that has used up its tries moves to Dir/failed/ID. Workers without
// MaxTries neither count nor move jobs. It needs witan's batches.
type Queue struct {
	Client *client.Client
	Dir    string
	TTL    time.Duration // how long a dead worker keeps its job

	MaxTries int // how often a job is handed out before it is set aside; 0 means for ever
}

// Job is a claimed job. End it with [Job.Ack] or [Job.Fail], or give it back with Release.
type Job struct {
	*Lease
	ID    string
	Value string
	Try   int // 1 for the first claim that was counted; 0 without MaxTries

	queue    Queue
	modified uint64 // the index at which the job was written
}

// Push adds a job and returns its id. It does not retry: after
// [client.ErrOutcomeUnknown], another Push may add the job a second time.
func (q Queue) Push(ctx context.Context, value string) (string, error) {
	r, err := q.Client.CreateInOrder(ctx, q.jobKey(""), value, 0)
	if err != nil {
		return "", err
	}
	return path.Base(r.Node.Key), nil
}

// Pop waits for a job and claims it.
func (q Queue) Pop(ctx context.Context) (*Job, error) { return q.pop(ctx, true) }

// TryPop is like Pop, but returns [ErrEmpty] instead of waiting.
func (q Queue) TryPop(ctx context.Context) (*Job, error) { return q.pop(ctx, false) }

func (q Queue) pop(ctx context.Context, wait bool) (*Job, error) {
	var others contention
	missed := make(map[string]bool)
	for woken := false; ; {
		claims, err := list(ctx, q.Client, q.claimKey(""))
		if err != nil {
			return nil, err
		}
		job, err := retry(ctx, func() (*Job, error) { return q.claimOldest(ctx, claims, missed) })
		switch {
		case errors.Is(err, errOvertaken):
			others.yield(ctx)
			continue
		case errors.Is(err, client.ErrHistoryCleared), errors.Is(err, ErrLost):
			continue // this process was too slow
		case !wait || !errors.Is(err, ErrEmpty):
			return job, err
		case woken: // for nothing, like all other idle workers
			others.yield(ctx)
		}
		if err := q.Client.AwaitChange(ctx, q.Dir, claims.index); err != nil {
			return nil, err
		}
		woken = true
		clear(missed)
	}
}

// claimOldest claims the oldest job that has none of the claims. If it misses that job, it adds it
// to missed and returns errOvertaken, because the jobs behind it are probably taken as well. It
// goes on past a job that it misses again, which may be impossible to claim.
func (q Queue) claimOldest(ctx context.Context, claims listing, missed map[string]bool) (*Job, error) {
	claimed := make(map[string]bool)
	for _, n := range claims.nodes {
		claimed[path.Base(n.Key)] = true
	}
	page := min(len(claimed)+freeJobsPerPage, maxJobsPerPage)
	for n, err := range q.Client.List(ctx, q.jobKey(""), &client.GetOptions{Quorum: true, KeysOnly: true, Limit: page}) {
		if isGone(err) {
			break
		}
		if err != nil {
			return nil, err
		}
		id := path.Base(n.Key)
		if claimed[id] {
			continue
		}
		job, err := q.claim(ctx, id)
		if err == nil && q.MaxTries > 0 {
			job, err = job.count(ctx, claimed)
		}
		if errors.Is(err, errSetAside) {
			continue
		}
		if !errors.Is(err, client.ErrKeyExists) && !isGone(err) {
			return job, err
		}
		if !missed[id] {
			missed[id] = true
			return nil, errOvertaken
		}
	}
	return nil, ErrEmpty
}

// claim reads a job after claiming it, since another worker may just have finished it.
func (q Queue) claim(ctx context.Context, id string) (*Job, error) {
	lease, err := q.claimEntry(id, rand.Text()).create(ctx)
	if err != nil {
		return nil, err
	}
	r, err := q.Client.Get(ctx, q.jobKey(id), &client.GetOptions{Quorum: true, Base64: true})
	if err = cmp.Or(err, lease.Err()); err != nil {
		lease.abort(ctx)
		return nil, err
	}
	return &Job{Lease: lease, ID: id, Value: r.Node.Value, queue: q, modified: r.Node.ModifiedIndex}, nil
}

// Receipt names the claim, so that another process can call [Queue.Ack].
func (j *Job) Receipt() string { return j.ID + "." + j.Lease.value }

// Ack ends the lease and removes the job; see [Queue.Ack].
func (j *Job) Ack(ctx context.Context) error {
	j.Detach()
	err := j.queue.Ack(ctx, j.Receipt())
	if err == nil && j.Try > 0 {
		j.queue.forgetTries(ctx, j.ID)
	}
	return err
}

// Ack removes a job that is done. If the claim is gone it returns [ErrLost]
// and leaves the job, which another worker may have by now.
func (q Queue) Ack(ctx context.Context, receipt string) error {
	id, owner, _ := strings.Cut(receipt, ".")
	if id == "" || owner == "" || strings.Contains(id, "/") {
		return fmt.Errorf("%q is not a receipt of a job", receipt)
	}
	claim := q.claimEntry(id, owner)
	_, err := retry(ctx, func() (*client.Response, error) {
		if err := claim.refresh(ctx); isGone(err) {
			return nil, errRemoved
		} else if err != nil {
			return nil, err
		}
		return q.Client.Delete(ctx, q.jobKey(id), nil)
	})
	if err != nil && !isGone(err) {
		return err
	}
	claim.cleanUp(ctx)
	return nil
}

func (q Queue) claimEntry(id, owner string) entry {
	return entry{client: q.Client, key: q.claimKey(id), value: owner, ttl: cmp.Or(q.TTL, DefaultTTL)}
}

func (q Queue) jobKey(id string) string    { return path.Join("/", q.Dir, "jobs", id) }
func (q Queue) claimKey(id string) string  { return path.Join("/", q.Dir, "claims", id) }
func (q Queue) triesKey(id string) string  { return path.Join("/", q.Dir, "tries", id) }
func (q Queue) failedKey(id string) string { return path.Join("/", q.Dir, "failed", id) }
