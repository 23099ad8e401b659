package fault

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

const (
	// ClockDrift is the fraction by which a drifting clock runs fast or slow.
	ClockDrift   = 0.05
	clockJump    = time.Hour
	strobePeriod = 100 * time.Millisecond
)

// clockFaults make a clock of a random member jump, drift, or jump back and forth. "stopwatch" is
// the seam's name for the monotonic clock.
func clockFaults() family {
	const low, high = time.Second, 8 * time.Second
	return family{name: "clock", possible: (*harness.Config).RequireSeam, kinds: []kind{
		{name: "wall-jump", weight: 4, low: low, high: high, inject: injectClock("wall", procs.Clock{Offset: clockJump})},
		{name: "wall-strobe", weight: 3, low: low, high: high, inject: injectClock("wall", procs.Clock{Offset: clockJump, Strobe: strobePeriod})},
		{name: "wall-drift", weight: 2, low: low, high: high, inject: injectClock("wall", procs.Clock{Drift: ClockDrift})},
		{name: "drift", weight: 4, low: low, high: high, inject: injectClock("stopwatch", procs.Clock{Drift: ClockDrift})},
	}}
}

// injectClock returns a fault that applies c or its opposite to one clock. It does not reserve the
// member: a restart simply resets the clocks.
func injectClock(which string, c procs.Clock) injectFunc {
	return func(ctx context.Context, nem *Nemesis) (healFunc, error) {
		m := nem.anyRunning()
		if m == nil {
			return nil, errSkipped
		}
		c := c
		if nem.rng.IntN(2) == 0 {
			c.Offset, c.Drift = -c.Offset, -c.Drift
		}
		if err := setClock(ctx, m, which, c); err != nil {
			return nil, errSkipped // the member is paused or starting
		}
		nem.Logf("%s of %s %s", which, m.Name, describeClock(c))
		return func(ctx context.Context) error {
			if !m.Running() {
				return nil
			}
			if _, _, err := m.Seam.SetClock(ctx, which, procs.Clock{}); err != nil {
				return errNotYet
			}
			return nil
		}, nil
	}
}

// setClock applies c to a clock of m and waits until the error is measurable.
func setClock(ctx context.Context, m *procs.Member, which string, c procs.Clock) error {
	begin := time.Now()
	if _, _, err := m.Seam.SetClock(ctx, which, c); err != nil {
		return err
	}
	for time.Since(begin) < time.Second {
		wall, stopwatch, err := m.Seam.Off(ctx)
		if err != nil {
			return err
		}
		off := wall
		if which == "stopwatch" {
			off = stopwatch
		}
		if c.Offset != 0 && math.Abs(off-c.Offset.Seconds()) < 1 || c.Drift*off > 0 && math.Abs(off) > 1e-3 {
			return nil
		}
		if err := harness.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return fmt.Errorf("the %s of %s did not become wrong", which, m.Name)
}

func describeClock(c procs.Clock) string {
	text := fmt.Sprintf("off by %v", c.Offset)
	if c.Drift != 0 {
		text = fmt.Sprintf("%+.0f %%", 100*c.Drift)
	}
	if c.Strobe > 0 {
		text += fmt.Sprintf(" every other %v", c.Strobe)
	}
	return text
}

// skew is a pattern of wrong clocks across the cluster.
type skew struct {
	which string      // "wall" or "stopwatch"
	lead  procs.Clock // for members that lead a group
	// rest and more alternate among the other members. Patterns that set them treat only the leader
	// of the first group as leading, because every member may lead some group.
	rest, more procs.Clock
	drift      float64 // that the checks must tolerate
}

func skews() map[string]skew {
	slow, fast := procs.Clock{Drift: -ClockDrift}, procs.Clock{Drift: ClockDrift}
	return map[string]skew{
		"ahead":  {which: "wall", lead: procs.Clock{Offset: clockJump}},
		"behind": {which: "wall", lead: procs.Clock{Offset: -clockJump}},
		"strobe": {which: "wall", lead: procs.Clock{Offset: clockJump, Strobe: strobePeriod}},
		"skewed": {which: "wall", rest: procs.Clock{Offset: clockJump}, more: procs.Clock{Offset: -clockJump}},
		"1970":   {which: "wall", rest: procs.Clock{Offset: time.Until(time.Unix(0, 0))}},
		"fast":   {which: "stopwatch", lead: fast, drift: ClockDrift},
		"slow":   {which: "stopwatch", lead: slow, drift: ClockDrift},
		"uneven": {which: "stopwatch", lead: slow, rest: fast, more: slow, drift: ClockDrift},
		"wrong":  {which: "stopwatch", lead: procs.Clock{Drift: 0.5}}, // must fail
	}
}

// SkewClocks applies the named pattern of wrong clocks for the rest of the run, and returns the
// drift that checks must tolerate. An empty pattern does nothing.
func SkewClocks(ctx context.Context, run *harness.Run, leader *procs.Member, pattern string) (float64, error) {
	if pattern == "" {
		return 0, nil
	}
	k, ok := skews()[pattern]
	if !ok {
		return 0, fmt.Errorf("--clock: there is no %q; there are %s",
			pattern, strings.Join(slices.Sorted(maps.Keys(skews())), ", "))
	}
	if err := run.Config.RequireSeam(); err != nil {
		return 0, err
	}
	leading, err := leaders(ctx, run, leader)
	if err != nil {
		return 0, err
	}
	other := 0
	for _, m := range run.Cluster.Members {
		c := k.lead
		if !leading[m.Name] || c == (procs.Clock{}) && m != leader || pattern == "uneven" && m != leader {
			c = []procs.Clock{k.rest, k.more}[other%2]
			other++
		}
		if c == (procs.Clock{}) {
			continue
		}
		run.Logf("%s of %s %s", k.which, m.Name, describeClock(c))
		if err := setClock(ctx, m, k.which, c); err != nil {
			return 0, err
		}
		run.Report.CountFault("clock " + pattern)
	}
	return k.drift, nil
}

// leaders returns the names of the given leader and of the leaders of all other groups.
func leaders(ctx context.Context, run *harness.Run, leader *procs.Member) (map[string]bool, error) {
	names, err := run.Cluster.IDs(ctx)
	if err != nil {
		return nil, err
	}
	groups, err := leader.Groups(ctx)
	if err != nil {
		return nil, err
	}
	out := map[string]bool{leader.Name: true}
	for _, g := range groups {
		out[names[g.Leader]] = true
	}
	return out, nil
}
