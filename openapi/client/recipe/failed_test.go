package recipe

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

// testTries needs witan's batches.
func testTries(t *testing.T, endpoint string) {
	for name, test := range map[string]func(fixture){
		"set aside": testSetAside, "dying workers": testDyingWorkers, "other workers": testOtherWorkers,
		"large job": testLargeJob, "same id": testSameID, "lost answers": testTriesLostAnswers,
		"delays": testDelays, "large delayed job": testLargeDelayedJob,
		"hand back": testHandBack, "cancelled pop": testCancelledPop,
		"batch": testJobBatch, "cancel": testCancelEndsLease, "lost answers to batches": testJobBatchLostAnswers,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newFixture(t, endpoint))
		})
	}
}

func (f fixture) counting(maxTries int) Queue {
	q := f.queue()
	q.MaxTries = maxTries
	return q
}

func (f fixture) failed() (jobs []FailedJob) {
	for job, err := range f.queue().Failed(f.ctx) {
		jobs = append(jobs, must(job, err))
	}
	return jobs
}

func (f fixture) counts() int { return len(must(list(f.ctx, f.client, f.queue().triesKey(""))).Nodes) }

func testSetAside(f fixture) {
	const value = "not UTF-8: \xff"
	q := f.counting(2)
	id := must(q.Push(f.ctx, value))
	for range 2 { // a job that is put back has all its tries
		for try := 1; try <= 2; try++ {
			job := must(q.TryPop(f.ctx))
			f.wantEqual([]any{job.Value, job.Try, must(job.Fail(f.ctx))}, []any{value, try, try == 2})
		}
		f.wantError(errorOf(f.queue().TryPop(f.ctx)), ErrEmpty)
		f.wantEqual(f.failed(), []FailedJob{{id, value}})
		f.wantError(q.Retry(f.ctx, id), nil)
	}
	f.wantError(q.Retry(f.ctx, id), ErrNotFailed)
	f.wantError(must(q.TryPop(f.ctx)).Ack(f.ctx), nil)
	f.wantEqual(f.counts()+len(f.leaseKeys())+len(f.failed()), 0)
}

func testHandBack(f fixture) {
	q := f.counting(2)
	must(q.Push(f.ctx, "job"))
	for try := 1; try <= 2; try++ {
		unused := must(q.TryPop(f.ctx))
		f.wantError(unused.HandBack(f.ctx), nil)
		used := must(q.TryPop(f.ctx))
		f.wantError(unused.HandBack(f.ctx), ErrLost)
		f.wantEqual([]any{used.Try, must(used.Fail(f.ctx))}, []any{try, try == 2})
	}
}

// The context ends while the response to the claim is on its way.
func testCancelledPop(f fixture) {
	q := f.counting(1)
	must(q.PushBatch(f.ctx, []string{"a", "b"}, 0))
	for count := 1; count <= 2; count++ {
		ctx, cancel := context.WithCancel(f.ctx)
		cancelled := f.through(func(r *http.Request) (*http.Response, error) {
			if r.URL.Path == "/v2/batch" {
				defer cancel()
			}
			return http.DefaultTransport.RoundTrip(r)
		}).counting(1)
		f.wantError(errorOf(cancelled.PopBatch(ctx, count)), context.Canceled)
		cancel()
		f.wantEqual(f.counts()+len(f.leaseKeys()), 0)
	}
}

// Deleting a claim stands for the death of its worker.
func testDyingWorkers(f fixture) {
	q := f.counting(1)
	id := must(q.Push(f.ctx, "deadly"))
	must(q.Push(f.ctx, "harmless"))
	dead := must(q.TryPop(f.ctx))
	must(f.client.Delete(f.ctx, dead.Key(), nil))
	f.wantError(errorOf(dead.Fail(f.ctx)), ErrLost)
	f.wantEqual(len(f.failed()), 0)
	next := must(q.TryPop(f.ctx))
	defer next.Detach()
	f.wantEqual(next.Value, "harmless")
	f.wantEqual(f.failed(), []FailedJob{{id, "deadly"}})
}

// A worker without MaxTries sets nothing aside, and the count that it leaves is removed later.
func testOtherWorkers(f fixture) {
	must(f.queue().Push(f.ctx, "1"))
	must(f.queue().Push(f.ctx, "2"))
	f.wantError(must(f.counting(1).TryPop(f.ctx)).Release(f.ctx), nil)
	f.wantEqual(must(must(f.queue().TryPop(f.ctx)).Fail(f.ctx)), false)
	f.wantError(must(f.queue().TryPop(f.ctx)).Ack(f.ctx), nil)
	f.wantEqual(f.counts(), 1)
	f.wantError(must(f.counting(1).TryPop(f.ctx)).Ack(f.ctx), nil)
	f.wantEqual(f.counts(), 0)
}

// The job does not fit into a batch, since JSON spells each of its bytes with six.
func testLargeJob(f fixture) {
	q, value := f.counting(1), strings.Repeat("\x01", 180_000)
	id := must(q.Push(f.ctx, value))
	f.wantEqual(must(must(q.TryPop(f.ctx)).Fail(f.ctx)), true)
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)
	f.wantError(q.Retry(f.ctx, id), nil)
	f.wantEqual(len(f.failed()), 0)
	job := must(q.TryPop(f.ctx))
	defer job.Detach()
	f.wantEqual(job.Value == value, true)
}

// A job with the id of an earlier one neither inherits its count nor overwrites it.
func testSameID(f fixture) {
	q := f.counting(1)
	for _, value := range []string{"first", "second"} {
		must(f.client.Set(f.ctx, q.triesKey("nightly"), "1", nil))
		must(f.client.Set(f.ctx, q.jobKey("nightly"), value, nil))
		f.wantEqual(must(must(q.TryPop(f.ctx)).Fail(f.ctx)), true)
	}
	failed := f.failed()
	f.wantEqual(failed[0].Value+" "+failed[1].Value, "first second")
}

// Whichever batch loses its answer, a try counts once and a job moves once.
func testTriesLostAnswers(f fixture) {
	for lost := range int32(4) {
		var batches atomic.Int32
		q := f.through(func(r *http.Request) (*http.Response, error) {
			resp, err := http.DefaultTransport.RoundTrip(r)
			if err == nil && r.URL.Path == "/v2/batch" && batches.Add(1) == lost+1 {
				_ = resp.Body.Close()
				return nil, io.ErrUnexpectedEOF
			}
			return resp, err
		}).counting(1)
		id := must(q.Push(f.ctx, "job"))
		f.wantEqual(must(must(q.TryPop(f.ctx)).Fail(f.ctx)), true)
		f.wantError(q.Retry(f.ctx, id), nil)
		f.wantError(must(q.TryPop(f.ctx)).Ack(f.ctx), nil)
		f.wantEqual(len(f.failed()), 0)
	}
}
