package recipe

import (
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
)

func detachAll(jobs []*Job) (receipts []string) {
	for _, job := range jobs {
		job.Detach()
		receipts = append(receipts, job.Receipt())
	}
	return receipts
}

// The requests of a batch or a listing do not grow with the number of jobs.
func testJobBatch(f fixture) {
	var requests atomic.Int32
	q := f.through(func(r *http.Request) (*http.Response, error) {
		requests.Add(1)
		return http.DefaultTransport.RoundTrip(r)
	}).queue()
	values := make([]string, MaxBatch)
	for i := range values {
		values[i] = fmt.Sprint("\xff", i)
	}
	ids := must(q.PushBatch(f.ctx, values, 0))
	first := must(q.TryPopBatch(f.ctx, 50))
	receipts := detachAll(first)
	f.wantError(first[0].Release(f.ctx), nil)
	second := must(q.TryPopBatch(f.ctx, 3)) // claimed jobs lie between them
	detachAll(second)
	for i, want := range [][]any{{values[0], 2}, {values[50], 1}, {values[51], 1}} {
		f.wantEqual([]any{second[i].Value, second[i].Try}, want)
	}
	f.wantError(q.Cancel(f.ctx, ids[1]), nil)
	f.wantEqual(must(q.AckBatch(f.ctx, receipts)), receipts[:2])
	states := map[string]int{}
	for job, err := range q.Jobs(f.ctx) {
		states[must(job, err).State]++
	}
	f.wantEqual(states, map[string]int{"claimed": 3, "ready": 48})
	f.wantEqual(max(requests.Load(), 55), int32(55))
}

func testCancelEndsLease(f fixture) {
	q := f.queue()
	ids := must(q.PushBatch(f.ctx, []string{"a", "b"}, 0))
	a, b := must(q.Pop(f.ctx)), must(q.Pop(f.ctx))
	f.wantError(q.Cancel(f.ctx, ids[0]), nil)
	<-a.Context().Done()
	f.wantError(q.Cancel(f.ctx, ids[0]), ErrNoJob)
	f.wantError(b.Err(), nil)
	f.wantError(q.Purge(f.ctx), nil)
	<-b.Context().Done()
	f.wantError(b.Ack(f.ctx), ErrLost)
}

// Whichever batch loses its answer, each call reports what it has done.
func testJobBatchLostAnswers(f fixture) {
	for lost := range int32(3) {
		var batches atomic.Int32
		q := f.through(func(r *http.Request) (*http.Response, error) {
			resp, err := http.DefaultTransport.RoundTrip(r)
			if err == nil && r.URL.Path == "/v2/batch" && batches.Add(1) == lost+1 {
				_ = resp.Body.Close()
				return nil, io.ErrUnexpectedEOF
			}
			return resp, err
		}).queue()
		ids := must(f.queue().PushBatch(f.ctx, []string{"a", "b", "c"}, 0))
		f.wantEqual(len(must(q.AckBatch(f.ctx, detachAll(must(q.TryPopBatch(f.ctx, 2)))))), 0)
		f.wantError(q.Cancel(f.ctx, ids[2]), nil)
		f.wantEqual(f.counts(), 0)
	}
}
