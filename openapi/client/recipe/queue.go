package recipe

import (
	"context"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

// ErrEmpty says that a queue has no job that is due and not claimed.
var ErrEmpty = coord.ErrEmpty

// Queue hands out jobs, oldest first, at least once each.
//
// A job is Dir/jobs/ID, and its worker holds the lease Dir/claims/ID. If the
// worker dies or is paused for longer than TTL, another gets the job. So the
// work must be harmless to repeat, or be fenced with [Lease.Token].
//
// A worker that others keep beating to the jobs pauses before it looks again,
// for 250 ms at most.
//
// With MaxTries, each claim is counted in Dir/tries/ID, unless it is handed back,
// and a job that has used up its tries moves to Dir/failed/ID. Workers without
// MaxTries neither count nor move jobs. It needs witan's batches.
//
// A job with a delay waits in Dir/delayed until a worker finds it due by its own
// clock, and moves it to Dir/jobs. That needs witan's batches too.
type Queue struct {
	Client *client.Client
	Dir    string
	TTL    time.Duration // how long a dead worker keeps its job

	MaxTries int // how often a job is handed out before it is set aside; 0 means for ever

	// MaxDepth, unless it is 0, makes a push return [ErrFull] if more jobs would then be ready, claimed or
	// delayed. A member does the counting, so Dir must be /queues/NAME. Witan only.
	MaxDepth int
}

// Job is a claimed job. End it with [Job.Ack] or [Job.Fail], or give it back with Release.
// If you have not started it, use [Job.HandBack].
type Job struct {
	*Lease
	ID    string
	Value string
	Try   int    // 1 for the first claim that was counted; 0 without MaxTries, except in a batch
	Dir   string // of the job's queue

	claim *coord.Claim
}

// Push adds a job and returns its id. It does not retry: after
// [client.ErrOutcomeUnknown], another Push may add the job a second time.
// [Queue.PushOnce] retries safely.
func (q Queue) Push(ctx context.Context, value string) (string, error) {
	return q.PushAfter(ctx, value, 0)
}

// PushAfter is Push for a job that is not handed out before delay is over. Witan only.
func (q Queue) PushAfter(ctx context.Context, value string, delay time.Duration) (string, error) {
	ids, err := q.PushBatch(ctx, []string{value}, delay)
	if err != nil {
		return "", err
	}
	return ids[0], nil
}

// Pop waits for a job and claims it. If ctx ends just as a job is claimed, that job is handed back.
func (q Queue) Pop(ctx context.Context) (*Job, error) { return only(q.PopBatch(ctx, 1)) }

// TryPop is like Pop, but returns [ErrEmpty] instead of waiting.
func (q Queue) TryPop(ctx context.Context) (*Job, error) { return only(q.TryPopBatch(ctx, 1)) }

func only(jobs []*Job, err error) (*Job, error) {
	if err != nil {
		return nil, err
	}
	return jobs[0], nil
}

// Receipt names the claim, so that another process can call [Queue.Ack]. It is
// also the id of the claim below /v2/queues.
func (j *Job) Receipt() string { return j.claim.Receipt() }

// Ack ends the lease and removes the job; see [Queue.Ack].
func (j *Job) Ack(ctx context.Context) error {
	j.Detach()
	return j.claim.Finish(ctx)
}

// HandBack returns a job that you have not started, for example because the program is stopping. Unlike Release,
// it does not use up a try. If the claim is gone it returns [ErrLost].
func (j *Job) HandBack(ctx context.Context) error {
	j.Detach()
	return j.claim.HandBack(ctx)
}

// Ack removes a job that is done. If the claim is gone it returns [ErrLost]
// and leaves the job, which another worker may have by now.
func (q Queue) Ack(ctx context.Context, receipt string) error {
	claim, err := q.rules().ClaimOf(receipt)
	if err != nil {
		return err
	}
	return claim.Finish(ctx)
}

func (q Queue) rules() coord.Queue {
	return coord.Queue{Store: storeOf(q.Client, q.Dir), Dir: client.CleanKey(q.Dir), TTL: q.TTL, MaxTries: max(q.MaxTries, 0)}
}
