package scenario

import (
	"context"
	"errors"
	"flag"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// rollingRestart stops and starts each member in turn, as an upgrade does. The others take writes all the
// time, so no put of etcd's Go client may fail.
type rollingRestart struct {
	common
	rounds, rate int
	pause        time.Duration
	secure       bool
}

func newRollingRestart() *rollingRestart {
	return &rollingRestart{
		common: common{
			name:    "rolling-restart",
			summary: "restart each member in turn; no put of etcd's Go client may fail",
			Config:  harness.Config{Members: 3, Groups: 1},
		},
		rounds: 3, rate: 200, pause: time.Second,
	}
}

func (s *rollingRestart) flags(f *flag.FlagSet) {
	f.IntVar(&s.rounds, "rounds", s.rounds, "number of times that each member is restarted")
	f.IntVar(&s.rate, "rate", s.rate, "puts per second")
	f.DurationVar(&s.pause, "pause", s.pause, "time between two restarts")
	f.BoolVar(&s.secure, "secure", s.secure, secureHelp)
}

func (s *rollingRestart) execute(ctx context.Context, run *harness.Run) error {
	if !s.V3 || s.Members < 3 || s.rate < 1 {
		return errors.New("this scenario needs --v3, three members or more, and a --rate above 0")
	}
	clients := workload.NewDriver(run)
	if err := boot(ctx, clients, run.Config.Cluster(), s.secure); err != nil {
		return err
	}
	stalls, writers := run.MeasureStalls(ctx), clients.NewWriters()
	stop := writers.Start(ctx, s.rate)
	err := s.restartAll(ctx, run)
	stop()
	writers.Check(stalls())
	return err
}

func (s *rollingRestart) restartAll(ctx context.Context, run *harness.Run) error {
	for _, m := range slices.Repeat(run.Cluster.Members, s.rounds) {
		if err := harness.Sleep(ctx, s.pause); err != nil {
			return err
		}
		run.Logf("restart %s", m.Name)
		if err := m.Stop(); err != nil {
			return err
		}
		if err := run.Restart(ctx, m); err != nil {
			return err
		}
		run.Report.CountFault("restart")
	}
	return nil
}
