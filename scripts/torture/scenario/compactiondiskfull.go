package scenario

import (
	"context"
	crand "crypto/rand"
	"encoding/hex"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

const (
	compactionKeys   = 1200
	compactionWrites = 320 // per round
	// Most values are nearly the longest that stay in Badger's tables, so that a compaction creates
	// many of those. Every compactionLogEvery-th goes to its value log.
	compactionValueSize    = 3800
	compactionLogValueSize = 60 << 10
	compactionLogEvery     = 32
	compactionFullTime     = 300 * time.Millisecond
)

// compactionDiskFull checks that no key is lost when the disk fills during a compaction. Badger
// drops a table that it cannot create then.
type compactionDiskFull struct {
	common
	rounds int
}

func newCompactionDiskFull() *compactionDiskFull {
	return &compactionDiskFull{
		common: common{
			name:      "compaction-disk-full",
			summary:   "fill the disk of a single member in the middle of a compaction",
			Config:    harness.Config{Members: 1, Groups: 1},
			wantsSeam: true,
		},
		rounds: 20,
	}
}

func (s *compactionDiskFull) flags(f *flag.FlagSet) {
	f.IntVar(&s.rounds, "rounds", s.rounds, "number of fills")
}

type compactionRun struct {
	*harness.Run
	rng  *rand.Rand
	disk *powerfs.Disk
}

func (s *compactionDiskFull) execute(ctx context.Context, run *harness.Run) error {
	if err := run.Config.RequireSeam(); err != nil {
		return err
	}
	c := run.Config.Cluster()
	disks, err := fault.MountDisks(run, &c, fault.SmallDisk())
	if err != nil {
		return err
	}
	if err := run.Boot(ctx, c); err != nil {
		return err
	}
	clients := workload.NewDriver(run)
	r := &compactionRun{Run: run, disk: disks.All[0], rng: run.Rand(1 << 35)}
	b := workload.NewBulk()
	for round := range s.rounds {
		stop := clients.StartDurabilityWriters(ctx, round)
		err := r.fillDuringCompaction(ctx, b)
		stop()
		if err != nil {
			return err
		}
		if err := r.restartAndVerify(ctx, b); err != nil {
			return err
		}
		if err := clients.CheckDurable(ctx, round, 0); err != nil || len(run.Report.Violations) > 0 {
			return err
		}
	}
	lines, err := run.Cluster.Members[0].Lines()
	if err != nil {
		return err
	}
	lost := strings.Count(strings.Join(lines, "\n"), fault.LostTableMessage)
	run.Report.Count("lost tables logged", lost)
	if r.disk.Hits().Full == 0 {
		run.Report.MarkInconclusive("no write hit the full disk")
	}
	return nil
}

// fillDuringCompaction writes large values, triggers compactions, and fills the disk while they run.
func (r *compactionRun) fillDuringCompaction(ctx context.Context, b *workload.Bulk) error {
	m, disk := r.Cluster.Members[0], r.disk
	for n := range compactionWrites {
		size := compactionValueSize
		if n%compactionLogEvery == 0 {
			size = compactionLogValueSize
		}
		if err := b.Set(ctx, m.Client, fmt.Sprintf("/_brim/%d", r.rng.IntN(compactionKeys)), incompressibleValue(size)); err != nil {
			return err
		}
	}
	tail, err := m.Tail()
	if err != nil {
		return err
	}
	compacted := make(chan struct{})
	go func() {
		defer close(compacted)
		for range 3 {
			_, _ = m.Seam.Snapshot(ctx, 0) // may fail on the full disk
		}
	}()
	err = harness.Sleep(ctx, harness.Between(r.rng, 0, 60*time.Millisecond))
	if err == nil {
		disk.Occupy(0)
		r.Report.CountFault("full while it compacts")
		err = harness.Sleep(ctx, compactionFullTime)
		disk.Occupy(-1)
	}
	<-compacted
	if err != nil || m.Running() {
		return err
	}
	return fault.CheckExit(ctx, r.Run, m, tail, fault.DiskFullReasons())
}

// restartAndVerify restarts the member, so that nothing is served from memory, and reads the large
// values back.
func (r *compactionRun) restartAndVerify(ctx context.Context, b *workload.Bulk) error {
	m := r.Cluster.Members[0]
	if m.Running() {
		if err := m.Kill(); err != nil {
			return err
		}
	}
	if err := m.Start(); err != nil {
		return err
	}
	if err := r.WaitReady(ctx); err != nil {
		return r.NotHealed(ctx, fmt.Errorf("after a full disk: %w", err))
	}
	return verifyBulk(ctx, r.Run, b, m)
}

// verifyBulk reports each value of b that m does not have as a violation.
func verifyBulk(ctx context.Context, r *harness.Run, b *workload.Bulk, m *procs.Member) error {
	wrong, unread, err := b.Verify(ctx, m)
	if err != nil {
		return err
	}
	for _, w := range append(wrong, unread...) {
		r.Report.Violate(check.Violation{Check: "durable", Detail: w})
	}
	r.Report.Count("bulk read", b.Len())
	return nil
}

func incompressibleValue(size int) string {
	b := make([]byte, size/2)
	_, _ = crand.Read(b) // never fails
	return hex.EncodeToString(b)
}
