package livedin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

const (
	// longestRule is the longest that a shipped rule takes to fire, or to end.
	longestRule = 30 * time.Minute

	// lookBack exceeds the longest offset in a rule. After that time, any rule that will fire is pending.
	lookBack = 150 * time.Second

	// settling is the time that a change takes to show in the metrics. Earlier samples prove no health.
	settling = 5 * time.Second

	everFired = `count_over_time(ALERTS{alertstate="firing"}[1d])`

	exitUnhealthy = 5 // of doctor
)

func (s *site) alertLimit() time.Duration {
	return patience + time.Duration(float64(longestRule)/s.speed)
}

// alerts describes the results of a query for ALERTS.
func (s *site) alerts(ctx context.Context, query string) (names []string, _ error) {
	found, err := s.query(ctx, query)
	for _, alert := range found {
		who := alert.Metric["instance"]
		for _, m := range s.cluster.AllMembers() {
			if procs.Address(m.Client) == who {
				who = m.Name
			}
		}
		names = append(names, alert.Metric["alertname"]+" on "+who)
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

func (s *site) noAlert(ctx context.Context, query, complaint string) error {
	names, err := s.alerts(ctx, query)
	if len(names) > 0 {
		return fmt.Errorf("%s: %s", complaint, strings.Join(names, ", "))
	}
	return err
}

func neverFired(ctx context.Context, s *site) error {
	return s.noAlert(ctx, everFired, "fired without a fault")
}

// fire waits until each of the alerts fires.
func fire(alerts []string) step {
	return func(ctx context.Context, s *site) error {
		for _, name := range alerts {
			err := s.await(ctx, s.alertLimit(), func() error {
				return s.holds(ctx, `ALERTS{alertstate="firing", alertname="`+name+`"}`)
			})
			if err != nil {
				return err
			}
			s.Logf("%s fires", name)
			s.Report.Count("alerts raised", 1)
		}
		return nil
	}
}

var objection = regexp.MustCompile(`(?m)^(warning|problem)\t.*`)

// doctor returns the warnings and problems, one a line.
func (s *site) doctor(ctx context.Context) (string, error) {
	out, err := s.sh(ctx, "witanctl doctor")
	found := strings.Join(objection.FindAllString(out, -1), "\n")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitUnhealthy && found != "" {
		err = nil
	}
	return found, err
}

func doctorIsContent(ctx context.Context, s *site) error {
	found, err := s.doctor(ctx)
	if found != "" {
		return fmt.Errorf("doctor says:\n%s", found)
	}
	return err
}

func awaitDoctor(ctx context.Context, s *site) error {
	return s.await(ctx, patience, func() error { return doctorIsContent(ctx, s) })
}

// doctorFinds waits for a finding, unless the pattern is empty. See Row.finding.
func doctorFinds(pattern string) step {
	return func(ctx context.Context, s *site) error {
		if pattern == "" {
			return nil
		}
		return s.await(ctx, patience, func() error {
			found, err := s.doctor(ctx)
			match := regexp.MustCompile(pattern).FindStringSubmatch(found)
			if err != nil || match == nil {
				return cmp.Or(err, fmt.Errorf("doctor does not say %q, but:\n%s", pattern, found))
			}
			s.Logf("doctor says:\n%s", found)
			s.Report.Count("findings of doctor", 1)
			s.advice = match[1:]
			return nil
		})
	}
}

// followAdvice runs the commands of doctor's last advice.
func followAdvice(ctx context.Context, s *site) error {
	return sh(s.advice...)(ctx, s)
}

// healthy waits until the rules see all members, no alert is even pending, the application works and doctor is content.
func healthy(ctx context.Context, s *site) error {
	for _, t := range s.app.tasks {
		t.last.Store(nil)
	}
	seen := fmt.Sprintf("count(instance:witan_proposal_duration_seconds:p99_5m and on (instance) timestamp(witan_member_info) > %d) == %d",
		time.Now().Add(settling).Unix(), members)
	err := s.await(ctx, s.alertLimit(), func() error {
		if err := s.holds(ctx, seen); err != nil {
			return err
		}
		return s.noAlert(ctx, "ALERTS", "still active")
	})
	if err != nil {
		return err
	}
	if err := cmp.Or(awaitDoctor(ctx, s), s.await(ctx, patience, s.app.works)); err != nil {
		return err
	}
	s.Logf("healthy: no alert is active, doctor has no warning, and the application works")
	return nil
}

// staysQuiet gives doctor and the rules time for a false alarm.
func staysQuiet(ctx context.Context, s *site) error {
	s.Logf("asking doctor and Prometheus for %v", lookBack)
	for end := time.Now().Add(lookBack); time.Now().Before(end); {
		if err := cmp.Or(harness.Sleep(ctx, 5*time.Second), doctorIsContent(ctx, s), neverFired(ctx, s)); err != nil {
			return err
		}
	}
	return nil
}
