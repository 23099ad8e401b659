package recipe

import (
	"strings"
	"time"
)

const shortDelay = 20 * time.Millisecond

// A delayed job keeps its id and its tries, and holds up no other.
func testDelays(f fixture) {
	q := f.counting(2)
	must(q.PushAfter(f.ctx, "never", longTTL))
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)

	due := time.Now().Add(shortDelay)
	id := must(q.PushAfter(f.ctx, "soon", shortDelay))
	for try := 1; try <= 2; try++ {
		job := must(q.Pop(f.ctx))
		f.wantEqual([]any{job.ID, job.Value, job.Try, time.Now().Before(due)}, []any{id, "soon", try, false})
		due = time.Now().Add(shortDelay)
		f.wantEqual(must(job.FailAfter(f.ctx, shortDelay)), try == 2)
	}
	f.wantEqual(f.failed(), []FailedJob{{id, "soon"}})

	must(q.Push(f.ctx, "put off"))
	lost := must(q.TryPop(f.ctx))
	must(f.client.Delete(f.ctx, lost.Key(), nil))
	f.wantError(errorOf(lost.FailAfter(f.ctx, longTTL)), ErrLost)
	f.wantEqual(must(must(f.queue().TryPop(f.ctx)).FailAfter(f.ctx, longTTL)), false)
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)
	f.wantEqual(f.counts()+len(f.leaseKeys()), 0)
}

// The job does not fit into a batch; see testLargeJob.
func testLargeDelayedJob(f fixture) {
	q, value := f.queue(), strings.Repeat("\x01", 180_000)
	must(q.PushAfter(f.ctx, value, shortDelay))
	must(must(q.Pop(f.ctx)).FailAfter(f.ctx, shortDelay))
	job := must(q.Pop(f.ctx))
	f.wantEqual(job.Value == value, true)
	f.wantError(job.Ack(f.ctx), nil)
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)
}
