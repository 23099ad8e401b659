package recipe

import (
	"context"
	"iter"
	"time"

	"github.com/witan-kv/witan/internal/coord"
)

// ErrNoJob says that a queue has no job with an id.
var ErrNoJob = coord.ErrNoJob

// JobInfo describes a job in any state.
type JobInfo struct {
	ID     string    `json:"id"`
	Value  string    `json:"value"`
	State  string    `json:"state"` // "ready", "claimed", "delayed" or "failed"
	Tries  int       `json:"tries"` // the claims that were counted
	Due    time.Time `json:"due,omitzero"`
	Reason string    `json:"reason,omitempty"` // see [Job.SetAside]

	// Since is when the job was added, was delayed, became due or failed. Only [Queue.Job] sets it, and
	// only while the history has that change.
	Since time.Time `json:"since,omitzero"`
}

func infoOf(j coord.JobInfo) JobInfo {
	return JobInfo{ID: j.ID, Value: j.Value, State: string(j.State), Tries: j.Tries, Due: j.Due, Reason: j.Reason}
}

// Jobs yields the ready and claimed jobs, then the delayed jobs, then the failed jobs. A job that changes
// its state meanwhile may come twice, or not at all. An error ends the sequence.
func (q Queue) Jobs(ctx context.Context) iter.Seq2[JobInfo, error] {
	return infosOf(q.rules().Jobs(ctx, coord.Read{Limit: 1000, MaxBytes: 4 << 20}))
}

// FailedJobs is [Queue.Failed] with each job's tries and reason.
func (q Queue) FailedJobs(ctx context.Context) iter.Seq2[JobInfo, error] {
	return infosOf(q.rules().Failed(ctx, coord.Read{Limit: 1000}))
}

func infosOf(jobs iter.Seq2[coord.JobInfo, error]) iter.Seq2[JobInfo, error] {
	return func(yield func(JobInfo, error) bool) {
		for j, err := range jobs {
			if !yield(infoOf(j), err) {
				return
			}
		}
	}
}

// Job returns the job with an id, or [ErrNoJob].
func (q Queue) Job(ctx context.Context, id string) (JobInfo, error) {
	j, err := q.rules().Job(ctx, id)
	if err != nil {
		return JobInfo{}, err
	}
	info := infoOf(j)
	for e, err := range q.Client.History(ctx, j.Key) {
		if err == nil && e.Node.ModifiedIndex == j.Modified && e.Time != nil {
			info.Since = *e.Time
			break
		}
	}
	return info, nil
}

// Cancel removes a job in any state, or returns [ErrNoJob]. The job's worker loses its lease. Witan only.
func (q Queue) Cancel(ctx context.Context, id string) error {
	_, err := q.CancelWithState(ctx, id)
	return err
}

// CancelWithState is Cancel, and returns the [JobInfo.State] that the job had. After "claimed", the work may have happened.
func (q Queue) CancelWithState(ctx context.Context, id string) (string, error) {
	was, err := q.rules().Cancel(ctx, id)
	return string(was), err
}

// Purge removes the jobs in all states at once. Their workers lose their leases. Witan only.
func (q Queue) Purge(ctx context.Context) error { return q.rules().Purge(ctx) }
