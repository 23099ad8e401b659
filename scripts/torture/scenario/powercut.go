package scenario

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/fault"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// secondCutOdds means that one power cut out of this many is followed by another during startup.
const secondCutOdds = 4

// powerCut checks that a write is synced before it is acknowledged. Killing a process cannot show
// that, because the kernel keeps its unsynced data.
type powerCut struct {
	common
	rounds     int
	entries    string
	fresh      bool
	ignoreSync bool
	large      bool
}

func newPowerCut() *powerCut {
	return &powerCut{
		common: common{
			name:      "power-cut",
			summary:   "drop the unsynced data of all members; acknowledged writes must survive",
			wantsSeam: true,
			draws:     true,
		},
		rounds:  20,
		entries: string(powerfs.Journaled),
	}
}

func (s *powerCut) flags(f *flag.FlagSet) {
	f.IntVar(&s.rounds, "rounds", s.rounds, "number of power cuts")
	f.StringVar(&s.entries, "entries", s.entries,
		"when names become durable: kept (at once), ordered (any fsync; sizes too), journaled (any fsync), strict (fsync of the directory)")
	f.BoolVar(&s.fresh, "fresh", s.fresh, "use empty disks for each round")
	f.BoolVar(&s.ignoreSync, "lying-disk", s.ignoreSync, "the disk ignores fsync; must fail")
	f.BoolVar(&s.large, "large-values", s.large, "also overwrite large values, with a history so short that their value logs are collected")
}

type powerCutRun struct {
	*harness.Run
	opt     *powerCut
	clients *workload.Driver
	rng     *rand.Rand
	disks   *fault.Disks
	bulk    *workload.Bulk // the large values on the current disks
	firstOp int            // position in the history at which the current disks were mounted
	loss    powerfs.Loss   // sum over all rounds
}

func (s *powerCut) execute(ctx context.Context, run *harness.Run) error {
	if err := powerfs.Possible(); err != nil {
		return err
	}
	run.Logf("%v", s.shape)
	r := &powerCutRun{Run: run, opt: s, clients: workload.NewDriver(run), rng: run.Rand(1 << 33)}
	for round := range s.rounds {
		if round == 0 || s.fresh {
			if err := r.start(ctx, round); err != nil {
				return err
			}
		}
		if err := r.round(ctx, round); err != nil {
			return err
		}
		if len(run.Report.Violations) > 0 {
			break // later rounds would report the same losses
		}
	}
	if r.loss.Pages+r.loss.Entries == 0 {
		run.Report.MarkInconclusive("no power cut dropped any data")
	}
	run.Report.SetFigure("pages lost unsynced", float64(r.loss.Pages))
	run.Report.SetFigure("names lost unsynced", float64(r.loss.Entries))
	syncs := 0
	for _, d := range r.disks.All {
		syncs += d.Syncs()
	}
	run.Report.SetFigure("fsyncs of the last disks", float64(syncs))
	r.clients.CheckIndexes(r.firstOp)
	return r.checkV3(ctx)
}

func (r *powerCutRun) checkV3(ctx context.Context) error {
	r.clients.AwaitRevocation(ctx) // the time between two cuts may be too short for one
	return r.clients.CheckV3(ctx)
}

// start boots a new cluster on empty disks, and starts its v3 workload.
func (r *powerCutRun) start(ctx context.Context, round int) error {
	if err := r.checkV3(ctx); err != nil { // of the cluster before
		return err
	}
	r.Shutdown()
	c := r.Config.Cluster()
	c.Dir = filepath.Join(r.Config.Dir, fmt.Sprint(round))
	r.firstOp, r.bulk = len(r.History.Ops()), workload.NewBulk()
	if r.opt.large {
		c.Extra = append(slices.Clip(c.Extra), "--event-history=100")
	}
	options := powerfs.Options{Entries: powerfs.Entries(r.opt.entries), Lying: r.opt.ignoreSync}
	var err error
	if r.disks, err = fault.MountDisks(r.Run, &c, options, r.opt.shape.Machines...); err != nil {
		return err
	}
	if err := bootShape(ctx, r.clients, c, r.opt.shape); err != nil {
		return err
	}
	r.clients.StartV3(ctx, 200)
	return nil
}

// round cuts the power of all members under load, and checks that no acknowledged write is lost.
func (r *powerCutRun) round(ctx context.Context, round int) error {
	for i, d := range r.disks.All {
		d.Set(powerfs.Faults{SyncDelay: r.opt.shape.Machines[i].Sync})
	}
	stop := r.clients.StartDurabilityWriters(ctx, round)
	stopLarge := r.startLargeWriter(ctx, round)
	longest := 1500 * time.Millisecond
	if r.opt.large {
		longest *= 5 // a collection begins after several logs
	}
	err := harness.Sleep(ctx, harness.Between(r.rng, 200*time.Millisecond, longest))
	if err == nil {
		r.awaitFirstWrite(ctx)
		r.hangDisks()
		err = r.cut()
	}
	stop()
	stopLarge()
	if err != nil {
		return err
	}
	if err := r.Cluster.Start(); err != nil {
		return err
	}
	if r.rng.IntN(secondCutOdds) == 0 {
		if err := harness.Sleep(ctx, harness.Between(r.rng, time.Millisecond, 400*time.Millisecond)); err != nil {
			return err
		}
		if err := r.cut(); err != nil {
			return err
		}
		if err := r.Cluster.Start(); err != nil {
			return err
		}
	}
	if err := r.WaitReady(ctx); err != nil {
		return r.NotHealed(ctx, fmt.Errorf("after the power cut: %w", err))
	}
	if err := r.clients.CheckDurable(ctx, round, r.firstOp); err != nil || !r.opt.large {
		return err
	}
	// The quorum read of that check has brought this member up to date.
	return verifyBulk(ctx, r.Run, r.bulk, r.Cluster.Members[round%r.Config.Members])
}

// startLargeWriter overwrites large values through the first member, if that is asked for. Some
// keys are written rarely, so that collecting a value log has something to copy.
func (r *powerCutRun) startLargeWriter(ctx context.Context, round int) (stop func()) {
	const size, hotKeys, coldKeys, coldOdds = 512 << 10, 4, 30, 20
	if !r.opt.large {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	rng, member := r.Rand(1<<34+uint64(round)), r.Cluster.Members[0].Client
	var done sync.WaitGroup
	done.Go(func() {
		for err := error(nil); err == nil; { // until the power is cut
			key := rng.IntN(hotKeys)
			if rng.IntN(coldOdds) == 0 {
				key = hotKeys + rng.IntN(coldKeys)
			}
			err = r.bulk.Set(ctx, member, fmt.Sprintf("/_large/%d", key), incompressibleValue(size))
		}
	})
	return func() { cancel(); done.Wait() }
}

// awaitFirstWrite gives a large cluster on a busy machine the time to acknowledge something.
func (r *powerCutRun) awaitFirstWrite(ctx context.Context) {
	_ = r.Retry(ctx, harness.HealTimeout, func(context.Context) error { // CheckDurable reports a failure
		for _, op := range r.History.Ops()[r.firstOp:] {
			if op.Outcome == history.OK {
				return nil
			}
		}
		return errors.New("no write")
	})
}

// hangDisks lets the disks of some voters hang until after the cut. That widens the moment in which the other
// members know of a write that these have not saved.
func (r *powerCutRun) hangDisks() {
	const moment = 100 * time.Millisecond
	voters := r.opt.shape.Voters
	if r.Config.Members == 1 || r.rng.IntN(4) == 0 {
		return
	}
	for _, i := range r.rng.Perm(voters)[:1+r.rng.IntN(voters)] {
		r.disks.All[i].Set(powerfs.Faults{Hang: 2 * moment})
	}
	time.Sleep(moment)
}

// cut kills all members and drops the unsynced data of their disks.
func (r *powerCutRun) cut() error {
	setAll := func(f powerfs.Faults) {
		for _, d := range r.disks.All {
			d.Set(f)
		}
	}
	if err := r.Cluster.KillAnd(func() { setAll(powerfs.Faults{ReadOnly: true}) }); err != nil { // an fsync in progress saves nothing
		return err
	}
	setAll(powerfs.Faults{})
	for i := range r.disks.All {
		l, err := r.disks.CutPower(i)
		if err != nil {
			return err
		}
		r.loss.Pages, r.loss.Entries = r.loss.Pages+l.Pages, r.loss.Entries+l.Entries
	}
	r.Report.CountFault("power cut")
	return nil
}
