package livedin

import (
	"context"
	"strings"

	"github.com/witan-kv/witan/scripts/torture/harness"
)

// Row is one situation, on a cluster of its own that is healthy before and after.
//
// A row without alerts and a finding is quiet: the cluster has aged, the rules run in real time, and no alert may
// fire at any point. In the other rows Prometheus runs faster, and more alerts than the listed ones may fire.
type Row struct {
	Name string

	needs  equipment
	flags  []string // for all members
	steps  []step
	alerts []string // fire after the steps
	// finding is a pattern for a warning or a problem of doctor, with a tab before the advice. Its groups are the
	// commands for followAdvice.
	finding string
	cure    []step // what the advice or docs/alerts.md says
}

// step is something that happens to a site, or that its operator does.
type step func(context.Context, *site) error

func (r Row) quiet() bool { return r.alerts == nil && r.finding == "" }

// Run performs the row. speed divides the durations of Prometheus, unless the row is quiet.
func (r Row) Run(ctx context.Context, run *harness.Run, witanctl string, speed float64) error {
	s, err := newSite(run, witanctl)
	if err != nil {
		return err
	}
	if !r.quiet() {
		s.speed = speed
		s.Logf("Prometheus has the shipped rules, with all intervals, ranges and waits divided by %g", speed)
	}
	if err := s.equip(ctx, r.needs, r.flags); err != nil {
		return err
	}
	s.Cluster = s.cluster // so that the run reports crashes
	if err := r.perform(ctx, s); err != nil && ctx.Err() == nil {
		s.Logf("failed: %v", err)
		s.Report.Violatef("checks", "%v", err)
	}
	return nil
}

func (r Row) perform(ctx context.Context, s *site) error {
	if r.quiet() {
		return all(age, all(r.steps...), healthy, neverFired)(ctx, s)
	}
	s.Report.CountFault(r.Name)
	err := all(healthy, all(r.steps...), fire(r.alerts), doctorFinds(r.finding), all(r.cure...), healthy)(ctx, s)
	if err != nil {
		return err
	}
	fired, err := s.alerts(ctx, everFired)
	if len(fired) > 0 {
		s.Logf("all that fired: %s", strings.Join(fired, ", "))
	}
	return err
}

// all performs steps until one fails.
func all(steps ...step) step {
	return func(ctx context.Context, s *site) error {
		for _, do := range steps {
			if err := do(ctx, s); err != nil {
				return err
			}
		}
		return nil
	}
}
