package scenario

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// fsyncError checks that a member exits after a failed fsync. Retrying is not safe, because the
// kernel has marked the pages clean.
type fsyncError struct {
	common
	rounds int
	silent bool
}

func newFsyncError() *fsyncError {
	return &fsyncError{
		common: common{
			name:      "fsync-error",
			summary:   "fail one fsync; the member must exit with the reason and lose nothing",
			wantsSeam: true,
			Config:    harness.Config{Members: 3, Groups: 1},
		},
		rounds: 8,
	}
}

func (s *fsyncError) flags(f *flag.FlagSet) {
	f.IntVar(&s.rounds, "rounds", s.rounds,
		"number of failures, alternating between leader and follower, raft log and store")
	f.BoolVar(&s.silent, "silent-disk", s.silent, "the disk does not report the failure; must fail")
}

type fsyncErrorRun struct {
	*harness.Run
	clients *workload.Driver
	rng     *rand.Rand
	disks   *fault.Disks
}

func (s *fsyncError) execute(ctx context.Context, run *harness.Run) error {
	if err := powerfs.Possible(); err != nil {
		return err
	}
	r := &fsyncErrorRun{Run: run, clients: workload.NewDriver(run), rng: run.Rand(1 << 35)}
	c := run.Config.Cluster()
	var err error
	if r.disks, err = fault.MountDisks(run, &c, powerfs.Options{Entries: powerfs.Journaled, Silent: s.silent}); err != nil {
		return err
	}
	if err := run.Boot(ctx, c); err != nil {
		return err
	}
	r.clients.StartV3(ctx, 40)
	for round := range s.rounds {
		if err := r.round(ctx, round); err != nil {
			return err
		}
		if len(run.Report.Violations) > 0 {
			r.clients.CheckIndexes(0)
			return nil // later rounds would repeat the violation, and a member may be down
		}
	}
	r.clients.CheckIndexes(0)
	return r.clients.CheckV3(ctx)
}

// round fails one fsync of one member under load, waits for the member to exit, and restarts it. In
// four rounds out of eight it also drops the member's unsynced data.
func (r *fsyncErrorRun) round(ctx context.Context, round int) error {
	stop := r.clients.StartDurabilityWriters(ctx, round)
	defer stop()
	if err := harness.Sleep(ctx, harness.Between(r.rng, 500*time.Millisecond, time.Second)); err != nil {
		return err
	}
	m, err := r.Cluster.Leader(ctx, r.Config.Kind)
	if err != nil {
		return err
	}
	if round%2 == 1 && r.Config.Members > 1 {
		m = r.Cluster.Members[(m.ID+1)%r.Config.Members]
	}
	in := []string{"raft/", "group-"}[round/2%2]
	if err := r.failOnce(ctx, m, in); err != nil || len(r.Report.Violations) > 0 {
		return err
	}
	lost := "kept"
	if round/4%2 == 0 {
		l, err := r.disks.CutPower(m.ID)
		if err != nil {
			return err
		}
		lost = fmt.Sprintf("%d pages and %d names lost", l.Pages, l.Entries)
	}
	r.Logf("round %d: %s, what was not synced: %s", round, m.Name, lost)
	if err := r.Restart(ctx, m); err != nil {
		return err
	}
	stop()
	return r.clients.CheckDurable(ctx, round, 0)
}

// failOnce fails the next fsync of a file of m whose path contains in, and checks how m exits.
func (r *fsyncErrorRun) failOnce(ctx context.Context, m *procs.Member, in string) error {
	disk := r.disks.Of(m)
	tail, err := m.Tail()
	if err != nil {
		return err
	}
	disk.Set(powerfs.Faults{Syncs: 1, In: in})
	const nextFlush = 10 * time.Second // enough for a binary without the seam
	if err := fault.AwaitDiskHit(ctx, disk, nextFlush, func(b powerfs.Hits) int { return b.Syncs }); err != nil {
		disk.Set(powerfs.Faults{})
		if disk.Hits().Syncs == 0 {
			return fmt.Errorf("no fsync of %s in %s: %w", m.Name, in, err)
		}
	}
	failed := r.Now()
	r.Report.CountFault("fsync-error in " + in)
	soon, cancel := context.WithTimeout(ctx, fault.ExitTimeout)
	defer cancel()
	for m.Running() {
		if harness.Sleep(soon, 2*time.Millisecond) != nil {
			r.Report.Violatef("stop", "%s still runs %v after an fsync of %s failed",
				m.Name, fault.ExitTimeout, disk.Hits().Last)
			return ctx.Err()
		}
	}
	r.Report.MaxFigure("from the failed fsync to the end, worst s", (r.Now() - failed).Seconds())
	if err := fault.CheckExit(ctx, r.Run, m, tail, fault.IOErrorReasons()); err != nil || r.Config.Members == 1 {
		return err
	}
	if err := harness.Sleep(ctx, 2*time.Second); err != nil { // time for an election
		return err
	}
	r.Report.MaxFigure("gap of writes, worst s", r.longestGap(failed).Seconds())
	return nil
}

// longestGap returns the longest time without an acknowledged write between since and now.
func (r *fsyncErrorRun) longestGap(since time.Duration) time.Duration {
	var acks []time.Duration
	for _, op := range r.History.Ops() {
		if op.Outcome == history.OK && op.Kind.Writes() && op.Return > since {
			acks = append(acks, op.Return)
		}
	}
	acks = append(acks, r.Now())
	slices.Sort(acks)
	var longest time.Duration
	last := since
	for _, at := range acks {
		longest, last = max(longest, at-last), at
	}
	return longest
}
