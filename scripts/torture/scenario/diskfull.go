package scenario

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// diskFullTime is how long the disks stay full in each round.
const diskFullTime = 3 * time.Second

// diskFull checks that a member survives a full disk and recovers without an operator.
type diskFull struct {
	common
	rounds     int
	rate       int
	fileSystem string
}

func newDiskFull() *diskFull {
	return &diskFull{
		common: common{
			name:    "disk-full",
			summary: "fill disks; writes must be refused while reads continue, and resume afterwards",
			Config:  harness.Config{Members: 3, Groups: 1},
		},
		rounds:     4,
		rate:       40,
		fileSystem: "powerfs",
	}
}

func (s *diskFull) flags(f *flag.FlagSet) {
	f.IntVar(&s.rounds, "rounds", s.rounds,
		"number of fills, alternating between slowly and at once, one disk and all")
	f.IntVar(&s.rate, "rate", s.rate, rateHelp)
	f.StringVar(&s.fileSystem, "where", s.fileSystem, "file system of the disks: powerfs, tmpfs, or ext4 (on loop devices)")
}

type diskFullRun struct {
	*harness.Run
	clients *workload.Driver
	fillers []fault.DiskFiller // by member number
}

func (s *diskFull) execute(ctx context.Context, run *harness.Run) error {
	c := run.Config.Cluster()
	fillers, err := fault.MountFillableDisks(run, &c, s.fileSystem)
	if err != nil {
		return err
	}
	if err := run.Boot(ctx, c); err != nil {
		return err
	}
	clients := workload.NewDriver(run)
	watchers, err := clients.StartRootWatchers(ctx, true)
	if err != nil {
		return err
	}
	r := &diskFullRun{Run: run, clients: clients, fillers: fillers}
	begin := run.Now()
	mix := clients.StartMix(ctx, s.rate, opsPerKeySet)
	for round := range s.rounds {
		if err = r.round(ctx, round); err != nil {
			break
		}
	}
	mix.Stop()
	if err != nil {
		return err
	}
	return clients.Check(ctx, watchers, run.Now()-begin)
}

// round fills the disk of one member or of all, and frees it again.
func (r *diskFullRun) round(ctx context.Context, round int) error {
	if err := harness.Sleep(ctx, time.Second); err != nil {
		return err
	}
	hit := r.Cluster.Members
	if round/2%2 == 0 {
		hit = hit[round%len(hit):][:1]
	}
	atOnce, how := round%2 == 1, "slowly"
	if atOnce {
		how = "at once"
	}
	r.Report.CountFault(fmt.Sprintf("%d full %s", len(hit), how))
	begin := r.Now()
	for _, m := range hit {
		if err := r.fillers[m.ID].Fill(ctx, atOnce, func() bool { return r.clients.RejectsWrites(ctx, m) }); err != nil {
			return err
		}
	}
	for _, m := range hit {
		if err := r.await(ctx, m, "refuses writes", func() bool { return r.clients.RejectsWrites(ctx, m) }); err != nil {
			return err
		}
	}
	r.Report.MaxFigure("refused after, "+how+", worst s", (r.Now() - begin).Seconds())
	r.Logf("%d full %s: writes refused", len(hit), how)
	if err := r.checkWhileFull(ctx, hit); err != nil {
		return err
	}
	begin = r.Now()
	for _, m := range hit {
		if err := r.fillers[m.ID].Free(); err != nil {
			return err
		}
	}
	for _, m := range hit {
		if err := r.await(ctx, m, "takes writes", func() bool { return r.clients.AcceptsWrites(ctx, m) }); err != nil {
			return err
		}
	}
	r.Report.MaxFigure("taken again after, worst s", (r.Now() - begin).Seconds())
	return nil
}

// checkWhileFull checks that all members serve plain and quorum reads, and that members with free
// space accept writes. Watches are checked at the end of the run.
func (r *diskFullRun) checkWhileFull(ctx context.Context, hit []*procs.Member) error {
	for end := time.Now().Add(diskFullTime); time.Now().Before(end); {
		for _, m := range r.Cluster.Members {
			if !m.Running() {
				r.Report.Violatef("full", "%s has ended with a full disk", m.Name)
				return harness.ErrNotHealed
			}
			c := r.clients.OneOffClient(m)
			c.Timeout = harness.HealTimeout
			for _, kind := range []history.Kind{history.Get, history.QuorumGet} {
				if op := c.Do(ctx, &history.Op{Kind: kind, Key: "/dir0/space"}); op.Outcome != history.OK {
					r.Report.Violatef("full", "%s does not answer with full disks: %v", m.Name, op)
				}
			}
			c.Close()
			if !slices.Contains(hit, m) && !r.clients.AcceptsWrites(ctx, m) {
				r.Report.Violatef("full", "%s takes no writes although its disk is not full", m.Name)
			}
			r.Report.Count("reads with full disks", 2)
		}
		if err := harness.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// await polls cond. It is a liveness violation if m exits or harness.HealTimeout passes first.
func (r *diskFullRun) await(ctx context.Context, m *procs.Member, what string, cond func() bool) error {
	for end := time.Now().Add(harness.HealTimeout); time.Now().Before(end); {
		if cond() {
			return nil
		}
		if !m.Running() {
			break
		}
		if err := harness.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return r.NotHealed(ctx, fmt.Errorf("%s (running: %v) did not reach the state in which it %s", m.Name, m.Running(), what))
}
