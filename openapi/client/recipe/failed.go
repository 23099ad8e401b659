package recipe

import (
	"context"
	"iter"
	"time"

	"github.com/witan-kv/witan/internal/coord"
)

// ErrNotFailed says that a queue has set aside no job with an id.
var ErrNotFailed = coord.ErrNotFailed

// FailedJob is a job that was set aside; see [Queue.MaxTries].
type FailedJob struct {
	ID    string `json:"id"`
	Value string `json:"value"`
}

// Fail ends the lease of a job that could not be done. After the last of [Queue.MaxTries] it sets the
// job aside, and otherwise gives it back. After an error, the next worker to claim the job does that.
func (j *Job) Fail(ctx context.Context) (setAside bool, _ error) { return j.FailAfter(ctx, 0) }

// FailAfter is Fail, but a job that is given back is not handed out before delay is over. Witan only.
func (j *Job) FailAfter(ctx context.Context, delay time.Duration) (setAside bool, _ error) {
	if delay <= 0 && !j.claim.IsLast() {
		return false, j.Release(ctx)
	}
	outcome, err := j.claim.Fail(ctx, delay)
	if j.Detach(); err != nil {
		j.claim.CleanUp(ctx)
	}
	return err == nil && outcome == coord.Failed, err
}

// SetAside ends the lease and sets the job aside at once; see [Queue.SetAside].
func (j *Job) SetAside(ctx context.Context, reason string) error {
	defer j.Detach()
	return j.claim.SetAside(ctx, reason)
}

// SetAside sets a claimed job aside, whatever tries it has left, for a reason of up to 1,024 bytes.
// If the claim is gone it returns [ErrLost]. Witan only.
func (q Queue) SetAside(ctx context.Context, receipt, reason string) error {
	claim, err := q.rules().ClaimOf(receipt)
	if err != nil {
		return err
	}
	return claim.SetAside(ctx, reason)
}

// Failed yields the jobs that are set aside, oldest first. An error ends the sequence.
func (q Queue) Failed(ctx context.Context) iter.Seq2[FailedJob, error] {
	return func(yield func(FailedJob, error) bool) {
		for n, err := range q.FailedJobs(ctx) {
			if !yield(FailedJob{ID: n.ID, Value: n.Value}, err) {
				return
			}
		}
	}
}

// Retry puts a job that was set aside back into its old place, with all its tries.
// It returns [ErrNotFailed] if there is no such job.
func (q Queue) Retry(ctx context.Context, id string) error { return q.rules().Retry(ctx, id) }
