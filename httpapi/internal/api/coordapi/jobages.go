package coordapi

import (
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/api/v2api"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store"
)

// markSpacing thins out old marks: their distance stays below their age divided by it.
const markSpacing = 16

// jobAges tells how old jobs are. A key has no time, but the history has that of its last write. A long
// backlog outlasts the history, so jobAges also remembers when it has seen which index.
type jobAges struct {
	marks []indexMark // oldest first
}

// indexMark says that every write up to index was done at a time.
type indexMark struct {
	index uint64
	at    time.Time
}

func (a *jobAges) mark(index uint64, now time.Time) {
	if n := len(a.marks); n > 0 && a.marks[n-1].index >= index {
		return
	}
	a.marks = append(a.marks, indexMark{index, now})
	for i := len(a.marks) - 2; i > 0; i-- {
		if before, after := a.marks[i-1].at, a.marks[i+1].at; after.Sub(before) < now.Sub(after)/markSpacing {
			a.marks = slices.Delete(a.marks, i, i+1)
		}
	}
}

// of returns the age of a job, or 0 for the zero value. Without the history the result may be too low.
func (a *jobAges) of(ctx context.Context, b v2api.Backend, job coord.Node, now time.Time) time.Duration {
	if job.Key == "" {
		return 0
	}
	if age, known := ageOf(ctx, b, job, now); known {
		return age
	}
	if i := slices.IndexFunc(a.marks, func(m indexMark) bool { return m.index >= job.Modified }); i >= 0 {
		return max(0, now.Sub(a.marks[i].at))
	}
	return 0
}

// ageOf returns the time since the key of a job was written, if the history still has that write.
func ageOf(ctx context.Context, b v2api.Backend, job coord.Node, now time.Time) (_ time.Duration, known bool) {
	past, err := b.Get(ctx, cluster.Read{Key: store.ParseKey(job.Key), History: &store.RevisionQuery{After: job.Modified - 1, Before: job.Modified + 1, Limit: 1}})
	if err == nil && len(past.History.Revisions) > 0 && past.History.Revisions[0].Time != 0 {
		return max(0, now.Sub(time.UnixMilli(past.History.Revisions[0].Time))), true
	}
	return 0, false
}
