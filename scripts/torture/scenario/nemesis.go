package scenario

import (
	"context"
	"flag"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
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
	f.BoolVar(&s.secure, "secure", false, secureHelp)
	f.BoolVar(&s.clientMutations.PlainAsQuorum, "plain-as-quorum", false, plainAsQuorumHelp)
	f.StringVar((*string)(&s.clientMutations.Corruption), "corruption", "",
		fmt.Sprintf("clients falsify requests or answers; must fail: %v", apiclient.Corruptions()))
	f.StringVar(&s.Mutation, "mutation", "",
		"must fail: unhealed (a member stays paused), crash (a member gets SIGSEGV), leak (watches stay open)")
}

func (s *nemesis) execute(ctx context.Context, run *harness.Run) error {
	return s.executeOn(ctx, run, run.Config.Cluster())
}

func (s *nemesis) executeOn(ctx context.Context, run *harness.Run, c procs.Config) error {
	clients := workload.NewDriver(run)
	clients.Mutations, clients.V3.Drift = s.clientMutations, fault.ClockDrift
	nem, err := fault.NewNemesis(clients, s.NemesisOptions, &c)
	if err != nil {
		return err
	}
	if err := boot(ctx, clients, c, s.secure); err != nil {
		return err
	}
	return underFullLoad(ctx, clients, s.rate, s.Duration, nem.Inject)
}

func boot(ctx context.Context, clients *workload.Driver, c procs.Config, secure bool) error {
	if secure {
		return clients.BootSecure(ctx, c)
	}
	return clients.Boot(ctx, c)
}

// underFullLoad calls inject while all general workloads run, and then checks what they observed. inject takes
// about duration.
func underFullLoad(ctx context.Context, clients *workload.Driver, rate int, duration time.Duration, inject func(context.Context) error) error {
	watchers, err := clients.StartRootWatchers(ctx, clients.Config.Kind == procs.Witan)
	if err != nil {
		return err
	}
	clients.StartRandomWatchers(ctx)
	locks := clients.StartLocks(ctx, workload.LockOptions{Drift: fault.ClockDrift})
	uses := clients.StartUses(ctx, fault.ClockDrift)
	mix := clients.StartMix(ctx, rate, opsPerKeySet)
	err = inject(ctx)
	uses.Stop()
	mix.Stop()
	locks.Stop()
	if err != nil {
		return err
	}
	return clients.Check(ctx, watchers, duration)
}
