package fault

import (
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
)

const (
	// diskSize is large enough for a run, and small enough for the server's free-space thresholds
	// to matter.
	diskSize = 4 << 30
	// ExitTimeout is how soon a member must exit after its disk has failed.
	ExitTimeout = 10 * time.Second
	// LostTableMessage is logged by a member whose compaction has lost a table. Badger does not
	// report the cause.
	LostTableMessage = "Badger could not create"
)

// DiskFullReasons returns the reasons that a member may give for exiting when its disk is suddenly
// full.
func DiskFullReasons() []string {
	return []string{"bytes are free", "no space left on device", LostTableMessage}
}

// IOErrorReasons returns the reasons that a member may give for exiting after an I/O error.
func IOErrorReasons() []string { return []string{"input/output error", LostTableMessage} }

// diskFaults cut the power of disks, slow them down, make them fail and fill them.
func diskFaults() family {
	d := &diskInjector{}
	return family{
		name: "disk",
		possible: func(c *harness.Config) error {
			if c.Kind != procs.Witan {
				return errors.New("etcd does not exit with a reason when its disk fails")
			}
			return powerfs.Possible()
		},
		prepare: func(nem *Nemesis, c *procs.Config) (err error) {
			if len(c.DataDirs) > 0 {
				return errors.New("the members have other disks already")
			}
			d.disks, err = MountDisks(nem.Run, c, powerfs.Options{Entries: powerfs.Journaled, Capacity: diskSize})
			return err
		},
		kinds: []kind{
			{name: "power-cut", weight: 4, low: 50 * time.Millisecond, high: 2 * time.Second, inject: d.powerCut},
			{name: "power-cut-all", weight: 2, low: time.Millisecond, high: 500 * time.Millisecond, inject: d.powerCutAll},
			{name: "slow-disk", weight: 3, low: 500 * time.Millisecond, high: 5 * time.Second, inject: d.slow},
			{name: "fsync-error", weight: 4, low: 500 * time.Millisecond, high: 2 * time.Second, inject: d.failing(failSyncs)},
			{name: "write-error", weight: 2, low: 500 * time.Millisecond, high: 2 * time.Second, inject: d.failing(failWrites)},
			{name: "disk-fills", weight: 2, low: 500 * time.Millisecond, high: 3 * time.Second, inject: d.fills},
			{name: "disk-full", weight: 2, low: 500 * time.Millisecond, high: 3 * time.Second, inject: d.full},
		},
	}
}

func failSyncs(n int, in string) powerfs.Faults  { return powerfs.Faults{Syncs: n, In: in} }
func failWrites(n int, in string) powerfs.Faults { return powerfs.Faults{Writes: n, In: in} }

// diskInjector holds the state that the disk faults share.
type diskInjector struct {
	disks *Disks
}

// reserve is like Nemesis.reserve, but skips a member without a simulated disk.
func (d *diskInjector) reserve(nem *Nemesis, how string) (*procs.Member, *powerfs.Disk, error) {
	m, err := nem.reserve(how)
	if err != nil {
		return nil, nil, err
	}
	if d.disks.Of(m) == nil {
		nem.release(m)
		return nil, nil, errSkipped
	}
	return m, d.disks.Of(m), nil
}

func (d *diskInjector) powerCut(_ context.Context, nem *Nemesis) (healFunc, error) {
	m, _, err := d.reserve(nem, "power-cut")
	if err != nil {
		return nil, err
	}
	if err := m.Kill(); err != nil {
		return nil, err
	}
	l, err := d.disks.CutPower(m.ID)
	if err != nil {
		return nil, err
	}
	nem.Logf("power of %s cut: %d pages and %d names lost", m.Name, l.Pages, l.Entries)
	nem.Report.MaxFigure("pages lost by a cut, most", float64(l.Pages))
	return func(context.Context) error {
		nem.release(m)
		return m.Start()
	}, nil
}

// powerCutAll cuts the power of all members that no other fault has reserved.
func (d *diskInjector) powerCutAll(ctx context.Context, nem *Nemesis) (healFunc, error) {
	start, err := injectKillAll(ctx, nem)
	if err != nil {
		return nil, err
	}
	for _, m := range nem.Cluster.Members {
		if nem.busy[m] == "kill-all" && !m.Running() && d.disks.Of(m) != nil {
			if _, err := d.disks.CutPower(m.ID); err != nil {
				return nil, err
			}
		}
	}
	nem.Logf("power cut: %d pages and %d names lost so far", d.disks.Lost.Pages, d.disks.Lost.Entries)
	return start, nil
}

func (d *diskInjector) slow(ctx context.Context, nem *Nemesis) (healFunc, error) {
	m, disk, err := d.reserve(nem, "slow-disk")
	if err != nil {
		return nil, err
	}
	delay := harness.Between(nem.rng, 20*time.Millisecond, 100*time.Millisecond)
	nem.Logf("disk of %s takes %v for each fsync", m.Name, delay.Round(time.Millisecond))
	disk.Set(powerfs.Faults{SyncDelay: delay})
	heal := func(context.Context) error {
		disk.Set(powerfs.Faults{})
		nem.release(m)
		return nil
	}
	if err := AwaitDiskHit(ctx, disk, time.Second, func(b powerfs.Hits) int { return b.Slowed }); err != nil {
		return nil, errors.Join(err, heal(ctx))
	}
	return heal, nil
}

// AwaitDiskHit waits until the counter that count selects has grown, which shows that a fault has
// hit an operation. It fails after limit.
func AwaitDiskHit(ctx context.Context, disk *powerfs.Disk, limit time.Duration, count func(powerfs.Hits) int) error {
	before := count(disk.Hits())
	for end := time.Now().Add(limit); time.Now().Before(end); {
		if count(disk.Hits()) > before {
			return nil
		}
		if err := harness.Sleep(ctx, 2*time.Millisecond); err != nil {
			return err
		}
	}
	return errSkipped
}

// failing returns a fault that makes a disk fail once, three times or permanently. The member must
// exit by itself.
func (d *diskInjector) failing(faults func(n int, in string) powerfs.Faults) injectFunc {
	return func(ctx context.Context, nem *Nemesis) (healFunc, error) {
		m, disk, err := d.reserve(nem, "failing disk")
		if err != nil {
			return nil, err
		}
		f := faults([]int{1, 1, 3, powerfs.Always}[nem.rng.IntN(4)], []string{"", "raft/", "group-"}[nem.rng.IntN(3)])
		stop, err := d.expectExit(nem, m, disk)
		if err != nil {
			return nil, err
		}
		before := disk.Hits()
		disk.Set(f)
		if err := AwaitDiskHit(ctx, disk, time.Second, func(b powerfs.Hits) int { return b.Syncs + b.Writes }); err != nil {
			disk.Set(powerfs.Faults{})
			if after := disk.Hits(); after == before {
				nem.release(m)
				return nil, err
			}
		}
		nem.Logf("disk of %s fails: %d fsyncs, %d writes in %q: %s", m.Name, f.Syncs, f.Writes, f.In, disk.Hits().Last)
		cut := nem.rng.IntN(2) == 0
		return func(ctx context.Context) error {
			if err := stop(ctx); err != nil {
				return err
			}
			disk.Set(powerfs.Faults{})
			if cut || disk.Hits().Writes > 0 {
				if _, err := d.disks.CutPower(m.ID); err != nil {
					return err
				}
			}
			nem.release(m)
			return m.Start()
		}, nil
	}
}

// expectExit returns a function that checks that m exits because of an I/O error. That function
// returns errNotYet while m runs, and kills m after ExitTimeout.
func (d *diskInjector) expectExit(nem *Nemesis, m *procs.Member, disk *powerfs.Disk) (healFunc, error) {
	tail, err := m.Tail()
	if err != nil {
		return nil, err
	}
	limit, synced := nem.Now()+ExitTimeout, disk.Hits().Syncs
	return func(ctx context.Context) error {
		if m.Running() {
			if nem.Now() < limit {
				return errNotYet
			}
			if disk.Hits().Syncs == synced {
				// Only a write-back failed. The server never syncs a file that it replaces or removes,
				// so it may not see the error. The power cut that follows shows whether data was
				// lost.
				nem.Logf("%s keeps running after a write to %s failed", m.Name, disk.Hits().Last)
				nem.Report.Count("kept running after a failed write", 1)
				return m.Kill()
			}
			nem.Report.Violatef("stop", "%s still runs %v after its disk failed in %s",
				m.Name, ExitTimeout, disk.Hits().Last)
			return m.Kill()
		}
		return CheckExit(ctx, nem.Run, m, tail, IOErrorReasons())
	}, nil
}

// fills reduces the free space step by step, just until the member rejects writes.
func (d *diskInjector) fills(ctx context.Context, nem *Nemesis) (healFunc, error) {
	m, disk, err := d.reserve(nem, "disk-fills")
	if err != nil {
		return nil, err
	}
	heal := func(context.Context) error {
		disk.Occupy(-1)
		nem.release(m)
		return nil
	}
	for free := int64(200 << 20); free > 100<<20; free -= 10 << 20 {
		disk.Occupy(free)
		if nem.clients.RejectsWrites(ctx, m) {
			nem.Logf("%s takes no writes with %d MiB free", m.Name, free>>20)
			return heal, nil
		}
		if err := harness.Sleep(ctx, 50*time.Millisecond); err != nil {
			return nil, err
		}
	}
	return nil, errors.Join(errSkipped, heal(ctx)) // the member may have no leader
}

// full takes all free space at once, often during a compaction. The member may keep running without
// writing, or exit with a reason.
func (d *diskInjector) full(ctx context.Context, nem *Nemesis) (healFunc, error) {
	m, disk, err := d.reserve(nem, "disk-full")
	if err != nil {
		return nil, err
	}
	tail, err := m.Tail()
	if err != nil {
		return nil, err
	}
	while, end := "", func() {}
	if m.Seam != "" && nem.rng.IntN(3) > 0 {
		while = " while it compacts"
		end, _ = nem.takeSnapshots(ctx, []procs.Seam{m.Seam})
		if err := harness.Sleep(ctx, harness.Between(nem.rng, 0, 100*time.Millisecond)); err != nil {
			return nil, err
		}
	}
	disk.Occupy(0)
	nem.Logf("disk of %s is full%s", m.Name, while)
	var until time.Duration
	return func(ctx context.Context) error {
		end()
		disk.Occupy(-1)
		// A member that has failed needs some time to exit. A successful write shows that it has
		// not failed, but there may be no quorum for one, so the wait is bounded.
		if until == 0 {
			until = nem.Now() + 3*time.Second
		}
		if m.Running() && nem.Now() < until && !nem.clients.AcceptsWrites(ctx, m) {
			return errNotYet
		}
		nem.release(m)
		if m.Running() {
			return nil
		}
		nem.Report.Count("exits on full disks", 1)
		if err := CheckExit(ctx, nem.Run, m, tail, DiskFullReasons()); err != nil {
			return err
		}
		return m.Start()
	}, nil
}
