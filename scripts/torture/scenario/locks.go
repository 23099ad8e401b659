package scenario

import (
	"context"
	"flag"
	"time"

	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// locks checks the lock and election patterns that clients build from TTLs and compare-and-swap.
type locks struct {
	common
	duration time.Duration
	faults   string
	unfenced bool
	blind    bool
}

func newLocks() *locks {
	return &locks{
		common: common{
			name:    "locks",
			summary: "use fenced locks and compare-and-swap lists while members die and holders stall",
			Config:  harness.Config{Members: 3, Groups: 4},
		},
		duration: 40 * time.Second,
		faults:   "kill,pause",
	}
}

func (s *locks) flags(f *flag.FlagSet) {
	f.DurationVar(&s.duration, "duration", s.duration, durationHelp)
	f.StringVar(&s.faults, "faults", s.faults, roundRobinHelp+"; or none")
	f.BoolVar(&s.unfenced, "unfenced", s.unfenced, "guarded resources accept any fencing token; must fail")
	f.BoolVar(&s.blind, "blind", s.blind, "append to lists without a compare; must fail")
}

func (s *locks) execute(ctx context.Context, run *harness.Run) error {
	if err := run.Boot(ctx, run.Config.Cluster()); err != nil {
		return err
	}
	clients := workload.NewDriver(run)
	watchers, err := clients.StartRootWatchers(ctx, false)
	if err != nil {
		return err
	}
	l := clients.StartLocks(ctx, workload.LockOptions{MaxTakeover: 2 * time.Second, Unfenced: s.unfenced, Blind: s.blind})
	if s.faults == "none" {
		err = harness.Sleep(ctx, s.duration)
	} else {
		err = fault.RoundRobin(ctx, run, s.faults, s.duration)
	}
	l.Stop()
	if err != nil {
		return err
	}
	return clients.Check(ctx, watchers, s.duration)
}
