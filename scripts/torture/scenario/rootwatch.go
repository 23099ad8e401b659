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

// rootWatch checks that the events of all key groups reach every watcher of "/" in one order,
// across restarts of the members.
type rootWatch struct {
	common
	duration time.Duration
	rate     int
	faults   string
}

func newRootWatch() *rootWatch {
	return &rootWatch{
		common: common{
			name:    "root-watch",
			summary: "watch the whole tree on every member while members are killed",
			Config:  harness.Config{Members: 3, Groups: 4},
		},
		duration: 30 * time.Second,
		rate:     60,
		faults:   "kill",
	}
}

func (s *rootWatch) flags(f *flag.FlagSet) {
	f.DurationVar(&s.duration, "duration", s.duration, durationHelp)
	f.IntVar(&s.rate, "rate", s.rate, rateHelp)
	f.StringVar(&s.faults, "faults", s.faults, roundRobinHelp)
}

func (s *rootWatch) execute(ctx context.Context, run *harness.Run) error {
	if err := run.Boot(ctx, run.Config.Cluster()); err != nil {
		return err
	}
	clients := workload.NewDriver(run)
	// A stream of etcd replays only one past event, so it cannot resume (docs/internals/v2-contract.md §2.4).
	watchers, err := clients.StartRootWatchers(ctx, run.Config.Kind == procs.Witan)
	if err != nil {
		return err
	}
	stop := clients.StartScatteredWriters(ctx, s.rate)
	err = fault.RoundRobin(ctx, run, s.faults, s.duration)
	stop()
	if err != nil {
		return err
	}
	if err := clients.Check(ctx, watchers, s.duration); err != nil {
		return err
	}
	for _, w := range watchers {
		run.Report.Count("watches accepted", w.Accepted())
	}
	return nil
}
