package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/procstat"
)

const (
	// The probes run for warmUp plus a random part of warmUpJitter before the fault. Without the jitter, the fault
	// would always come at the same phase of the members' timers, whose periods are up to a second.
	warmUp       = 500 * time.Millisecond
	warmUpJitter = time.Second

	trialTimeout  = 3 * time.Minute
	trialAttempts = 3
)

// errUnsettled means that a trial was abandoned before its fault, so repeating it does not select among results.
var errUnsettled = errors.New("the leader has changed before the fault")

// outcome is the result of one trial.
type outcome struct {
	stalls map[*probe]time.Duration
	terms  uint64            // the Raft terms that the fault has cost
	memory procstat.Resident // of the leader, just before the fault
	writes int               // the acknowledged writes, all of which were found
}

func (o outcome) String() string {
	var parts []string
	for p, stall := range o.stalls {
		parts = append(parts, fmt.Sprintf("%s %d ms", p.label, stall.Milliseconds()))
	}
	slices.Sort(parts)
	return fmt.Sprintf("%s; terms %d; leader %d MiB; %d writes verified", strings.Join(parts, ", "), o.terms, o.memory.RSS>>20, o.writes)
}

// runTrial measures a scenario once.
func runTrial(ctx context.Context, s *scenario, p product, random *rand.Rand) (outcome, error) {
	for attempt := 1; ; attempt++ {
		found, err := inNewDirectory(ctx, s, p, random)
		if !errors.Is(err, errUnsettled) || attempt == trialAttempts {
			return found, err
		}
		fmt.Fprintf(os.Stderr, "repeating %s, %s: %v\n", s.name, p.name, err)
	}
}

// inNewDirectory runs a trial, and keeps its logs if they are of interest.
func inNewDirectory(ctx context.Context, s *scenario, p product, random *rand.Rand) (outcome, error) {
	dir, err := os.MkdirTemp("", "witan-failoverbench-")
	if err != nil {
		return outcome{}, err
	}
	found, err := inNewCluster(ctx, s, p, random, dir)
	failed := err != nil && ctx.Err() == nil && !errors.Is(err, errUnsettled)
	if failed || *keepLogs {
		fmt.Fprintln(os.Stderr, "the members' logs are in", dir)
		return found, err
	}
	return found, errors.Join(err, os.RemoveAll(dir))
}

// inNewCluster gives each trial a cluster of its own. Otherwise, rounds would depend on each other, because witan
// passes over a member that has failed as leader.
func inNewCluster(ctx context.Context, s *scenario, p product, random *rand.Rand, dir string) (_ outcome, err error) {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	c, err := newCluster(p, s.setup, dir)
	if err != nil {
		return outcome{}, err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	if err := c.start(ctx, s.setup, dir); err != nil {
		return outcome{}, err
	}
	return c.measure(ctx, s, random)
}

func (c *cluster) measure(ctx context.Context, s *scenario, random *rand.Rand) (outcome, error) {
	r, groups, err := c.assignRoles(ctx, random)
	if err != nil {
		return outcome{}, err
	}
	if err := c.grow(ctx, r.leader, s.resident); err != nil {
		return outcome{}, err
	}
	l, err := startLoad(ctx, s, c.Kind(), c.clients[r.served])
	if err != nil {
		return outcome{}, err
	}
	defer l.stop()
	if err := l.sustain(ctx, warmUp); err != nil {
		return outcome{}, fmt.Errorf("before the fault: %w", err)
	}
	if err := pause(ctx, time.Duration(random.Int64N(int64(warmUpJitter)))); err != nil {
		return outcome{}, err
	}
	if err := c.checkUnchanged(ctx, groups); err != nil {
		return outcome{}, err
	}
	found := outcome{stalls: map[*probe]time.Duration{}}
	if found.memory, err = procstat.Memory(r.leader.Pid()); err != nil {
		return outcome{}, err
	}

	began, err := s.fault(ctx, c, r)
	if err != nil {
		return outcome{}, err
	}
	if err := l.sustain(ctx, s.aftermath); err != nil {
		return outcome{}, fmt.Errorf("after the fault: %w", err)
	}
	l.stop()

	for p, successes := range l.successes {
		found.stalls[p] = s.stallOf(successes, began)
	}
	// The followers survive every fault.
	for _, m := range []*procs.Member{r.served, r.other} {
		if found.writes, err = l.verify(ctx, c.clients[m]); err != nil {
			return outcome{}, fmt.Errorf("%s: %w", m.Name, err)
		}
	}
	found.terms, err = c.termsSince(ctx, r.served, groups)
	return found, err
}

// checkUnchanged makes sure that the fault hits the member that leads.
func (c *cluster) checkUnchanged(ctx context.Context, before []group) error {
	_, now, err := c.soleLeader(ctx)
	if err != nil || !slices.Equal(now, before) {
		return errors.Join(errUnsettled, err)
	}
	return nil
}

func (s *scenario) stallOf(successes *timeline, began time.Time) time.Duration {
	if s.untilFirst {
		return successes.untilFirst(began)
	}
	return successes.longestGap(began)
}
