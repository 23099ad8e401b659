package harness

import (
	"context"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// releaseTimeout is how soon resource usage must return to its baseline after the last fault.
const releaseTimeout = 30 * time.Second

// Usage returns the current resource usage of each member. All members must be running.
func (r *Run) Usage(ctx context.Context) (out []check.Usage, err error) {
	err = r.Retry(ctx, HealTimeout, func(ctx context.Context) (err error) {
		out, err = r.sampleUsage(ctx)
		return err
	})
	return out, err
}

func (r *Run) sampleUsage(ctx context.Context) ([]check.Usage, error) {
	var out []check.Usage
	for _, m := range r.Cluster.Members {
		u, err := m.Usage()
		if err != nil {
			return nil, err
		}
		c := check.Usage{Member: m.Name, Descriptors: u.Descriptors, Threads: u.Threads, RSS: u.RSS, Disk: m.DiskUsage()}
		if m.Seam != "" {
			if c.Goroutines, c.Heap, err = m.Seam.Runtime(ctx); err != nil {
				return nil, err
			}
		}
		out = append(out, c)
	}
	return out, nil
}

// CheckLeaks waits until the members use little more than they did at start, and records a
// violation if they do not. All faults must be healed.
func (r *Run) CheckLeaks(ctx context.Context, start []check.Usage) error {
	until := time.Now().Add(r.Allow(releaseTimeout))
	for {
		now, err := r.Usage(ctx)
		if err != nil {
			return r.NotHealed(ctx, err)
		}
		found := check.Resources(start, now)
		if len(found) > 0 && time.Now().Before(until) {
			if err := Sleep(ctx, time.Second); err != nil {
				return err
			}
			continue
		}
		r.Report.Violate(found...)
		r.Report.Count("members' resources", len(now))
		r.reportUsage(start, now)
		return nil
	}
}

// reportUsage records the highest usage of any member at the start and at the end.
func (r *Run) reportUsage(start, end []check.Usage) {
	for i, all := range [][]check.Usage{start, end} {
		var most check.Usage
		for _, u := range all {
			most = most.Max(u)
		}
		when := []string{"start", "end"}[i]
		if most.Goroutines > 0 {
			r.Report.SetFigure("goroutines at the "+when, float64(most.Goroutines))
			r.Report.SetFigure("heap at the "+when+" MB", float64(most.Heap)/1e6)
		}
		r.Report.SetFigure("descriptors at the "+when, float64(most.Descriptors))
		r.Report.SetFigure("threads at the "+when, float64(most.Threads))
		r.Report.SetFigure("resident at the "+when+" MB", float64(most.RSS)/1e6)
	}
}
