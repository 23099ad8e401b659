package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// failoverWarmUp is how long the writers run before the leader is lost.
const failoverWarmUp = 2 * time.Second

// failover measures how long an election interrupts writes, and checks that other key groups are
// not affected.
type failover struct {
	common
	rounds int
	maxGap time.Duration
	fresh  bool
	pause  bool
}

func newFailover() *failover {
	return &failover{
		common: common{
			name:    "failover",
			summary: "measure the time without writes after the leader is lost",
			Config:  harness.Config{Members: 3, Groups: 1},
		},
		rounds: 5,
		maxGap: 10 * time.Second,
	}
}

func (s *failover) flags(f *flag.FlagSet) {
	f.IntVar(&s.rounds, "rounds", s.rounds, "number of leaders to lose")
	f.DurationVar(&s.maxGap, "max-gap", s.maxGap, "longest allowed time without writes")
	f.BoolVar(&s.fresh, "fresh", s.fresh,
		"boot a new cluster for each round instead of restarting the killed member")
	f.BoolVar(&s.pause, "pause", s.pause, "pause the leader with SIGSTOP instead of killing it")
}

func (s *failover) execute(ctx context.Context, run *harness.Run) error {
	var gaps []time.Duration
	for round := range s.rounds {
		if round == 0 || s.fresh || run.Config.Groups > 1 && run.Cluster.PassesOver() {
			c := run.Config.Cluster()
			c.Dir = fmt.Sprintf("%s/%d", run.Config.Dir, round)
			if err := reboot(ctx, run, c); err != nil {
				return err
			}
		}
		gap, err := s.round(ctx, run)
		if err != nil {
			return err
		}
		run.Logf("round %d: %v without writes", round, gap.Round(time.Millisecond))
		run.Report.SetFigure(fmt.Sprintf("gap %d s", round), gap.Seconds())
		if gap > s.maxGap {
			run.Report.Violatef("liveness", "no write for %v", gap)
		}
		gaps = append(gaps, gap)
	}
	slices.Sort(gaps)
	run.Report.SetFigure("gap median s", gaps[len(gaps)/2].Seconds())
	run.Report.SetFigure("gap worst s", gaps[len(gaps)-1].Seconds())
	return nil
}

// reboot shuts down the current cluster, if any, and boots a new one.
func reboot(ctx context.Context, run *harness.Run, c procs.Config) error {
	run.Shutdown()
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return err
	}
	return run.Boot(ctx, c)
}

// round takes the leader away under load and returns the longest time without a write.
func (s *failover) round(ctx context.Context, run *harness.Run) (time.Duration, error) {
	earlier := len(run.History.Ops())
	clients := workload.NewDriver(run)
	stopWriters, unaffected := clients.StartFailoverWriters(ctx), clients.StartUnaffectedWriters(ctx)
	defer stopWriters()
	defer unaffected.Stop()
	if err := harness.Sleep(ctx, failoverWarmUp); err != nil {
		return 0, err
	}
	leader, led, err := awaitSpreadLeaders(ctx, run)
	if err != nil {
		return 0, err
	}
	lost := run.Now()
	if err := s.loseLeader(run, leader); err != nil {
		return 0, err
	}
	if err := harness.Sleep(ctx, workload.FailoverWindow); err != nil {
		return 0, err
	}
	stopWriters()
	unaffected.Stop()
	if run.Config.Groups > 1 {
		if err := unaffected.Check(leader, led, lost); err != nil {
			return 0, err
		}
	}
	if s.pause {
		err = leader.Resume()
	} else if !s.fresh {
		err = run.Restart(ctx, leader)
	}
	if err != nil {
		return 0, err
	}
	ops := run.History.Ops()[earlier:] // a new cluster reuses indexes
	run.Report.Violate(check.Unique(ops)...)
	return workload.FailoverGap(ops, lost)
}

func (s *failover) loseLeader(run *harness.Run, m *procs.Member) error {
	if s.pause {
		run.Report.CountFault("pause leader")
		return m.Pause()
	}
	run.Report.CountFault("kill leader")
	return m.Kill()
}

// awaitSpreadLeaders waits until the leader of the first group does not lead all groups. It returns
// that member and the groups it leads. With one group it returns just the leader.
func awaitSpreadLeaders(ctx context.Context, run *harness.Run) (*procs.Member, []int, error) {
	ctx, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()
	for {
		leader, err := run.Cluster.Leader(ctx, run.Config.Kind)
		if err != nil || run.Config.Groups == 1 {
			return leader, nil, err
		}
		led, err := groupsLedBy(ctx, run, leader)
		if err == nil && len(led) < run.Config.Groups {
			return leader, led, nil
		}
		if harness.Sleep(ctx, 50*time.Millisecond) != nil {
			return nil, nil, fmt.Errorf("%s leads all groups: %w", leader.Name, errors.Join(err, ctx.Err()))
		}
	}
}

func groupsLedBy(ctx context.Context, run *harness.Run, m *procs.Member) ([]int, error) {
	ids, err := run.Cluster.IDs(ctx)
	if err != nil {
		return nil, err
	}
	groups, err := m.Groups(ctx)
	var led []int
	for _, g := range groups {
		if ids[g.Leader] == m.Name {
			led = append(led, g.Group)
		}
	}
	return led, err
}
