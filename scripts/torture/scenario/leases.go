package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// leases runs the workload of the v3 API alone, and aims its faults at the leader that ends the leases.
type leases struct {
	common
	rounds     int
	secure     bool
	corruption workload.V3Corruption
}

func newLeases() *leases {
	return &leases{
		common: common{
			name:    "leases",
			summary: "pause the v3 leader for longer than a TTL, and kill it; leases must neither end nor restart",
			Config:  harness.Config{Members: 3, Groups: 1},
		},
		rounds: 10,
	}
}

func (s *leases) flags(f *flag.FlagSet) {
	f.IntVar(&s.rounds, "rounds", s.rounds, "number of faults, alternating between a pause and a kill")
	f.BoolVar(&s.secure, "secure", false, secureHelp)
	f.StringVar((*string)(&s.corruption), "corruption", "", fmt.Sprintf("clients imitate a faulty server; must fail: %v", workload.V3Corruptions()))
}

func (s *leases) execute(ctx context.Context, run *harness.Run) error {
	if !run.Config.V3 || run.Config.Members == 1 {
		return errors.New("this scenario needs --v3 and more than one member")
	}
	if s.corruption != "" && !slices.Contains(workload.V3Corruptions(), s.corruption) {
		return fmt.Errorf("--corruption is %q, not one of %v", s.corruption, workload.V3Corruptions())
	}
	clients := workload.NewDriver(run)
	if err := boot(ctx, clients, run.Config.Cluster(), s.secure); err != nil {
		return err
	}
	clients.Mutations.V3, clients.V3.MaxLate = s.corruption, maxLateness+latenessPerChange
	clients.StartV3(ctx, 40)
	var pauses []workload.Span
	for round := range s.rounds {
		leader, err := settledLeader(ctx, run)
		if err != nil {
			return run.NotHealed(ctx, err)
		}
		begin := run.Now()
		if round%2 == 0 {
			err = outlastLeases(ctx, run, leader)
			pauses = append(pauses, workload.Span{Begin: begin, End: run.Now()})
		} else {
			run.Logf("kill %s", leader.Name)
			run.Report.CountFault("kill leader")
			err = errors.Join(leader.Kill(), harness.Sleep(ctx, time.Second), run.Restart(ctx, leader))
		}
		if err != nil {
			return err
		}
	}
	if _, err := settledLeader(ctx, run); err != nil {
		return run.NotHealed(ctx, err)
	}
	clients.StopV3()
	kept := 0
	for _, p := range pauses {
		kept += clients.LeasesKept(p)
	}
	if run.Report.Count("v3 leases kept through a pause", kept); kept == 0 && len(pauses) > 0 {
		run.Report.MarkInconclusive("no lease was kept alive through a pause")
	}
	run.CheckReplicas(ctx)
	return clients.CheckV3(ctx)
}

// settledLeader lets the workload run for a moment, and returns the leader of the v3 API.
func settledLeader(ctx context.Context, run *harness.Run) (*procs.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, run.Allow(harness.ConvergeTimeout))
	defer cancel()
	if err := errors.Join(run.Cluster.ReadyV3(ctx), harness.Sleep(ctx, 2*time.Second)); err != nil {
		return nil, err
	}
	return run.Cluster.LeaderV3(ctx)
}

// outlastLeases pauses the leader until every deadline that it knows has passed.
func outlastLeases(ctx context.Context, run *harness.Run, leader *procs.Member) error {
	run.Logf("pause %s", leader.Name)
	run.Report.CountFault("pause leader")
	if err := leader.Pause(); err != nil {
		return err
	}
	return errors.Join(harness.Sleep(ctx, workload.V3LeaseTTL+time.Second), leader.Resume())
}
