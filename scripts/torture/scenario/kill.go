package scenario

import (
	"context"
	"flag"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// kill crashes members under the full mix of operations and runs the general checks. It is the only
// scenario that sends batches.
type kill struct {
	common
	duration      time.Duration
	rate          int
	faults        string
	plainAsQuorum bool
}

func newKill() *kill {
	return &kill{
		common: common{
			name:    "kill",
			summary: "kill members one after another and all at once, under load",
			Config:  harness.Config{Members: 3, Groups: 1},
		},
		duration: 40 * time.Second,
		rate:     40,
		faults:   "kill",
	}
}

func (s *kill) flags(f *flag.FlagSet) {
	f.DurationVar(&s.duration, "duration", s.duration, durationHelp)
	f.IntVar(&s.rate, "rate", s.rate, rateHelp)
	f.StringVar(&s.faults, "faults", s.faults, roundRobinHelp)
	f.BoolVar(&s.plainAsQuorum, "plain-as-quorum", s.plainAsQuorum, plainAsQuorumHelp)
}

func (s *kill) execute(ctx context.Context, run *harness.Run) error {
	if err := run.Boot(ctx, run.Config.Cluster()); err != nil {
		return err
	}
	clients := workload.NewDriver(run)
	clients.Mutations.PlainAsQuorum = s.plainAsQuorum
	watchers, err := clients.StartRootWatchers(ctx, false)
	if err != nil {
		return err
	}
	mix := clients.StartMix(ctx, s.rate, opsPerKeySet)
	if run.Config.Kind == procs.Witan {
		mix.AddBatches()
	}
	err = fault.RoundRobin(ctx, run, s.faults, s.duration)
	mix.Stop()
	if err != nil {
		return err
	}
	return clients.Check(ctx, watchers, s.duration)
}
