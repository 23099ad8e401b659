package scenario

import (
	"context"
	"flag"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/api"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// nemesis runs all general workloads at once under random, overlapping faults.
type nemesis struct {
	common
	fault.NemesisOptions
	clientMutations workload.Mutations
	rate            int
	secure          bool
}

func newNemesis() *nemesis {
	return &nemesis{
		common: common{
			name:      "nemesis",
			summary:   "inject random, overlapping faults of all kinds, with all checks",
			Config:    harness.Config{Members: 3, Groups: 4},
			wantsSeam: true,
		},
		NemesisOptions: fault.NemesisOptions{Duration: time.Minute, Interval: time.Second, Overlap: 3},
		rate:           40,
	}
}

func (s *nemesis) flags(f *flag.FlagSet) {
	f.DurationVar(&s.Duration, "duration", s.Duration, durationHelp)
	f.IntVar(&s.rate, "rate", s.rate, rateHelp)
	f.StringVar(&s.Faults, "faults", s.Faults, "comma-separated kinds or families (default all): "+fault.Names())
	f.IntVar(&s.Overlap, "overlap", s.Overlap, "maximum number of faults at the same time")
	f.DurationVar(&s.Interval, "every", s.Interval, "mean time between two faults")
	f.BoolVar(&s.secure, "secure", false, "use mutual TLS on all ports, and authentication (witan)")
	f.BoolVar(&s.clientMutations.PlainAsQuorum, "plain-as-quorum", false, plainAsQuorumHelp)
	f.StringVar((*string)(&s.clientMutations.Corruption), "corruption", "",
		fmt.Sprintf("clients falsify requests or answers; must fail: %v", api.Corruptions()))
	f.StringVar(&s.Mutation, "mutation", "",
		"must fail: unhealed (a member stays paused), crash (a member gets SIGSEGV), leak (watches stay open)")
}

func (s *nemesis) execute(ctx context.Context, run *harness.Run) error {
	clients := workload.NewDriver(run)
	clients.Mutations, clients.V3.Drift = s.clientMutations, fault.ClockDrift
	run.Config.V3 = run.Config.V3 && !s.secure // v2's users keep v3 closed
	c := run.Config.Cluster()
	nem, err := fault.NewNemesis(clients, s.NemesisOptions, &c)
	if err != nil {
		return err
	}
	boot := run.Boot
	if s.secure {
		boot = run.BootSecure
	}
	if err := boot(ctx, c); err != nil {
		return err
	}
	watchers, err := clients.StartRootWatchers(ctx, run.Config.Kind == procs.Witan)
	if err != nil {
		return err
	}
	clients.StartRandomWatchers(ctx)
	locks := clients.StartLocks(ctx, workload.LockOptions{Drift: fault.ClockDrift})
	mix := clients.StartMix(ctx, s.rate, opsPerKeySet)
	err = nem.Inject(ctx)
	mix.Stop()
	locks.Stop()
	if err != nil {
		return err
	}
	return clients.Check(ctx, watchers, s.Duration)
}
