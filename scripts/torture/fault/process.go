package fault

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// processFaults kill, stop and pause members.
func processFaults() family {
	ended := func(how string, end func(*procs.Member) error) injectFunc {
		return func(_ context.Context, nem *Nemesis) (healFunc, error) {
			m, err := nem.reserve(how)
			if err != nil {
				return nil, err
			}
			nem.Logf("%s %s", how, m.Name)
			if err := end(m); err != nil {
				return nil, err
			}
			return func(context.Context) error {
				nem.release(m)
				return m.Start()
			}, nil
		}
	}
	return family{name: "process", kinds: []kind{
		{name: "kill", weight: 10, low: 50 * time.Millisecond, high: 2500 * time.Millisecond, inject: ended("kill", (*procs.Member).Kill)},
		{name: "stop", weight: 4, low: 50 * time.Millisecond, high: 2500 * time.Millisecond, inject: ended("stop", (*procs.Member).Stop)},
		{name: "pause", weight: 10, low: 100 * time.Millisecond, high: 5 * time.Second, inject: injectPause},
		{name: "kill-all", weight: 2, low: time.Millisecond, high: 500 * time.Millisecond, inject: injectKillAll},
	}}
}

func injectPause(_ context.Context, nem *Nemesis) (healFunc, error) {
	m, err := nem.reserve("pause")
	if err != nil {
		return nil, err
	}
	nem.Logf("pause %s", m.Name)
	if err := m.Pause(); err != nil {
		return nil, err
	}
	return func(context.Context) error {
		nem.release(m)
		return m.Resume()
	}, nil
}

// injectKillAll kills every member that no other fault has reserved.
func injectKillAll(_ context.Context, nem *Nemesis) (healFunc, error) {
	all := nem.free("kill-all")
	if len(all) < 2 {
		return nil, errSkipped
	}
	nem.Logf("kill %d members", len(all))
	for _, m := range all {
		nem.busy[m] = "kill-all"
		if err := m.Kill(); err != nil {
			return nil, err
		}
	}
	return func(context.Context) error {
		for _, m := range all {
			nem.release(m)
			if err := m.Start(); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

// RoundRobin injects process faults one at a time for at least duration. Each round applies the
// next of the comma-separated faults (kill, stop, pause) to every member in random order, and then
// kills all members at once. The last round is always completed.
func RoundRobin(ctx context.Context, run *harness.Run, faults string, duration time.Duration) error {
	end := run.Now() + duration
	rng := run.Rand(1 << 32)
	kinds := strings.Split(faults, ",")
	for round := 0; round == 0 || run.Now() < end; round++ {
		kind := kinds[round%len(kinds)]
		for _, i := range rng.Perm(run.Config.Members) {
			if err := interruptMember(ctx, run, kind, run.Cluster.Members[i], rng); err != nil {
				return err
			}
		}
		if err := restartAll(ctx, run, rng); err != nil {
			return err
		}
	}
	return harness.Sleep(ctx, time.Second)
}

// interruptMember lets the workload run for a moment, applies one fault to m, and heals it.
func interruptMember(ctx context.Context, run *harness.Run, kind string, m *procs.Member, rng *rand.Rand) error {
	if err := harness.Sleep(ctx, harness.Between(rng, 500*time.Millisecond, 1500*time.Millisecond)); err != nil {
		return err
	}
	run.Logf("%s %s", kind, m.Name)
	var err error
	switch kind {
	case "kill":
		err = m.Kill()
	case "stop":
		err = m.Stop()
	case "pause":
		err = m.Pause()
	default:
		err = fmt.Errorf("unknown fault %q", kind)
	}
	if err != nil {
		return err
	}
	run.Report.CountFault(kind)
	if err := harness.Sleep(ctx, harness.Between(rng, 100*time.Millisecond, 2500*time.Millisecond)); err != nil {
		return err
	}
	if kind == "pause" {
		return m.Resume()
	}
	return run.Restart(ctx, m)
}

// restartAll kills all members and starts them again.
func restartAll(ctx context.Context, run *harness.Run, rng *rand.Rand) error {
	if err := harness.Sleep(ctx, harness.Between(rng, 500*time.Millisecond, 1500*time.Millisecond)); err != nil {
		return err
	}
	run.Logf("kill all")
	if err := run.Cluster.Kill(); err != nil {
		return err
	}
	run.Report.CountFault("kill-all")
	if err := harness.Sleep(ctx, harness.Between(rng, 0, 500*time.Millisecond)+time.Millisecond); err != nil {
		return err
	}
	if err := run.Cluster.Start(); err != nil {
		return err
	}
	if err := run.WaitReady(ctx); err != nil {
		return run.NotHealed(ctx, err)
	}
	return nil
}

// CheckExit waits for m to exit by itself. It records a violation unless the status is not 0 and
// the exit message in tail contains one of the reasons.
func CheckExit(ctx context.Context, run *harness.Run, m *procs.Member, tail *procs.Tail, reasons []string) error {
	status, err := m.WaitExit(ctx)
	if err != nil {
		return err
	}
	lines, err := tail.Lines()
	if err != nil {
		return err
	}
	run.Report.Count("stops", 1)
	if status == 0 {
		run.Report.Violatef("stop", "%s has ended with status 0 after its disk failed", m.Name)
	}
	for _, l := range lines {
		if !strings.Contains(l, "witan stops") {
			continue
		}
		for _, w := range reasons {
			if strings.Contains(l, w) {
				return nil
			}
		}
	}
	run.Report.Violatef("stop", "%s ended with status %d and did not say why (%s)",
		m.Name, status, strings.Join(reasons, ", "))
	return nil
}
