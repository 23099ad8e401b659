package scenario

import (
	"context"
	"flag"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// litmus looks for ordering bugs between members that need no fault, only a tight race.
type litmus struct {
	common
	duration time.Duration
	rounds   int
}

func newLitmus() *litmus {
	return &litmus{
		common: common{
			name:    "litmus",
			summary: "race clients to find lost wake-ups, broken causality and unseen own writes",
			Config:  harness.Config{Members: 3, Groups: 4},
		},
		duration: time.Minute,
		rounds:   10000,
	}
}

func (s *litmus) flags(f *flag.FlagSet) {
	f.DurationVar(&s.duration, "duration", s.duration, durationHelp)
	f.IntVar(&s.rounds, "rounds", s.rounds, "rounds of each race, unless --duration ends first")
}

func (s *litmus) execute(ctx context.Context, run *harness.Run) error {
	if err := run.Boot(ctx, run.Config.Cluster()); err != nil {
		return err
	}
	clients := workload.NewDriver(run)
	watchers, err := clients.StartRootWatchers(ctx, false)
	if err != nil {
		return err
	}
	if err := clients.RunLitmus(ctx, s.rounds, s.duration); err != nil {
		return err
	}
	return clients.Check(ctx, watchers, s.duration)
}
