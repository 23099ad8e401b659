package fault

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/report"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

const (
	// warmUp is how long the workload runs before the baseline of resource usage is measured.
	warmUp = 3 * time.Second
	// quiesceInterval is how often all faults are healed at once.
	quiesceInterval = 20 * time.Second
	// healRetryInterval is the delay after a healFunc has returned errNotYet.
	healRetryInterval = 200 * time.Millisecond
)

// NemesisOptions configure a Nemesis.
type NemesisOptions struct {
	Faults   string        // comma-separated kinds or families; empty means all that are possible
	Duration time.Duration // for which faults are injected
	Interval time.Duration // mean time between two faults
	Overlap  int           // maximum number of faults at the same time
	Mutation string        // "unhealed", "crash" or "leak" in a run that must fail
	// Survivor keeps the first member's process alive, so that a leak in it can show. It is still paused and
	// cut off. The faults of disks do not heed this.
	Survivor bool
}

// Nemesis injects random, overlapping faults and heals each after a random time. It regularly
// quiesces: it heals all faults and requires the cluster to accept writes again. It is not safe for
// concurrent use.
type Nemesis struct {
	*harness.Run
	clients *workload.Driver
	opt     NemesisOptions
	rng     *rand.Rand
	kinds   []kind

	active            []*activeFault
	injected, skipped int

	// busy maps the members that a fault has reserved to the name of that fault.
	busy map[*procs.Member]string
	// recovering is the member whose data is lost or damaged. No other member may lose data until
	// it has recovered.
	recovering *procs.Member
	// extraMember is the member that a join-leave fault has added.
	extraMember *procs.Member
	// baseDescriptors is the lowest number of open files of any member before the first fault.
	baseDescriptors int
	// network is nil without the faults of that family.
	network *Network
	// quiesced, if not nil, is called whenever all faults are healed and the cluster accepts writes.
	quiesced func(context.Context)

	// The next step of a rolling upgrade is due at nextUpgrade, and the one after it upgradeInterval later.
	nextUpgrade, upgradeInterval time.Duration
}

type activeFault struct {
	kind string
	heal healFunc
	ends time.Duration // on the clock of the run
}

// NewNemesis selects the faults and adds the disks, links and gateway they need to c. The caller then boots
// the cluster from c.
func NewNemesis(clients *workload.Driver, opt NemesisOptions, c *procs.Config) (*Nemesis, error) {
	nem := &Nemesis{
		Run: clients.Run, clients: clients, opt: opt, rng: clients.Rand(1 << 34),
		busy: map[*procs.Member]string{},
	}
	c.Gateway = nem.Config.Uses
	if err := nem.selectKinds(c); err != nil {
		return nil, err
	}
	return nem, nil
}

// selectKinds selects the requested faults and prepares c for them. A fault that is impossible here
// is an error if it was requested by name, and is left out otherwise.
func (nem *Nemesis) selectKinds(c *procs.Config) error {
	asked := strings.FieldsFunc(nem.opt.Faults, func(r rune) bool { return r == ',' })
	for i, name := range asked {
		asked[i] = report.FaultName(name)
	}
	known := map[string]bool{}
	for _, f := range families() {
		known[f.name] = true
		var chosen []kind
		for _, k := range f.kinds {
			known[k.name] = true
			if len(asked) == 0 || slices.Contains(asked, f.name) || slices.Contains(asked, k.name) {
				chosen = append(chosen, k)
			}
		}
		if len(chosen) == 0 {
			continue
		}
		if f.possible != nil {
			if err := f.possible(&nem.Config); err != nil {
				if len(asked) > 0 {
					return fmt.Errorf("%s: %w", f.name, err)
				}
				nem.Logf("skipping the %s faults: %v", f.name, err)
				continue
			}
		}
		if f.prepare != nil {
			if err := f.prepare(nem, c); err != nil {
				return fmt.Errorf("%s: %w", f.name, err)
			}
		}
		nem.kinds = append(nem.kinds, chosen...)
	}
	for _, name := range asked {
		if !known[name] {
			return fmt.Errorf("--faults: there is no %q; there are %s", name, Names())
		}
	}
	if len(nem.kinds) == 0 {
		return errors.New("no fault is possible here")
	}
	return nil
}

// Inject injects faults for the configured duration and heals them all. It then checks that the
// members have not leaked resources. A workload must be running. With procs.Config.Upgrade, it performs
// a rolling upgrade meanwhile.
func (nem *Nemesis) Inject(ctx context.Context) error {
	if err := harness.Sleep(ctx, warmUp); err != nil {
		return err
	}
	start, err := nem.Usage(ctx)
	if err != nil {
		return err
	}
	nem.baseDescriptors = start[0].Descriptors
	for _, u := range start {
		nem.baseDescriptors = min(nem.baseDescriptors, u.Descriptors)
	}
	nem.planUpgrades()
	end := nem.Now() + nem.opt.Duration
	err = nem.injectUntil(ctx, end)
	for err == nil && nem.injected < nem.neededFaults(nem.opt.Duration) && nem.Now() < nem.Allow(end) { // a busy machine heals slowly
		err = nem.injectUntil(ctx, nem.Now()+nem.opt.Duration/4)
	}
	if err != nil {
		return err
	}
	if err := nem.finishUpgrade(ctx); err != nil {
		return err
	}
	nem.checkEnoughFaults(nem.opt.Duration)
	if nem.opt.Mutation == "leak" {
		if err := nem.leakWatches(ctx, nem.Cluster.Members[0]); err != nil {
			return err
		}
	}
	if gateway := nem.Cluster.Gateway; gateway != nil { // its idle connections would look like a member's leak
		if err := errors.Join(gateway.Kill(), gateway.Start()); err != nil {
			return err
		}
	}
	return nem.CheckLeaks(ctx, start)
}

// InjectRound injects faults for a time and heals them all, as part of the run of clients. It leaves leaks to
// the caller, and calls quiesced each time that the cluster has recovered from all faults.
func (nem *Nemesis) InjectRound(ctx context.Context, clients *workload.Driver, duration time.Duration, quiesced func(context.Context)) error {
	nem.Run, nem.clients, nem.quiesced, nem.injected, nem.skipped = clients.Run, clients, quiesced, 0, 0
	if err := nem.injectUntil(ctx, nem.Now()+duration); err != nil {
		return err
	}
	nem.checkEnoughFaults(duration)
	return nil
}

// neededFaults returns how many faults must take effect in a time: a fifth of those planned.
func (nem *Nemesis) neededFaults(duration time.Duration) int {
	return max(int(duration/nem.opt.Interval)/5, 1)
}

// checkEnoughFaults marks the run inconclusive if too few faults took effect.
func (nem *Nemesis) checkEnoughFaults(duration time.Duration) {
	nem.Report.Count("faults skipped", nem.skipped)
	if needed := nem.neededFaults(duration); nem.injected < needed {
		nem.Report.MarkInconclusive("only %d faults took effect, of %d needed", nem.injected, needed)
	}
}

// injectUntil injects and heals faults until end, and then quiesces.
func (nem *Nemesis) injectUntil(ctx context.Context, end time.Duration) error {
	nextQuiesce := nem.Now() + quiesceInterval
	next := nem.Now() + nem.opt.Interval
	for nem.Now() < end {
		if err := nem.healDue(ctx, nem.Now()); err != nil {
			return err
		}
		if err := nem.upgradeIfDue(); err != nil {
			return err
		}
		now := nem.Now()
		switch {
		case now >= nextQuiesce:
			if err := nem.quiesce(ctx); err != nil {
				return err
			}
			nextQuiesce = nem.Now() + quiesceInterval
			next = nem.Now() + nem.opt.Interval
		case now >= next && len(nem.active) < nem.opt.Overlap:
			if err := nem.injectOne(ctx); err != nil {
				return err
			}
			next = nem.Now() + harness.Between(nem.rng, nem.opt.Interval/2, nem.opt.Interval*3/2)
		}
		if err := harness.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return nem.quiesce(ctx)
}

func (nem *Nemesis) injectOne(ctx context.Context) error {
	k := nem.draw()
	heal, err := k.inject(ctx, nem)
	if errors.Is(err, errSkipped) {
		nem.skipped++
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s: %w", k.name, err)
	}
	nem.injected++
	nem.Report.CountFault(k.name)
	if heal == nil {
		return nil
	}
	lasts := k.low
	if k.high > k.low {
		lasts = harness.Between(nem.rng, k.low, k.high)
	}
	nem.active = append(nem.active, &activeFault{kind: k.name, heal: heal, ends: nem.Now() + lasts})
	return nil
}

func (nem *Nemesis) draw() *kind {
	total := 0
	for i := range nem.kinds {
		total += nem.kinds[i].weight
	}
	n := nem.rng.IntN(total)
	for i := range nem.kinds {
		if n -= nem.kinds[i].weight; n < 0 {
			return &nem.kinds[i]
		}
	}
	return nil
}

// healDue heals the faults whose time is over.
func (nem *Nemesis) healDue(ctx context.Context, now time.Duration) error {
	for i := 0; i < len(nem.active); {
		a := nem.active[i]
		if a.ends > now {
			i++
			continue
		}
		err := a.heal(ctx)
		if errors.Is(err, errNotYet) {
			a.ends = nem.Now() + healRetryInterval
			i++
			continue
		}
		if err != nil {
			return fmt.Errorf("heal %s: %w", a.kind, err)
		}
		nem.active = slices.Delete(nem.active, i, i+1)
	}
	return nil
}

// healAll heals all faults. It makes several passes, because one may have to wait for another.
func (nem *Nemesis) healAll(ctx context.Context) error {
	limit := nem.Allow(2 * harness.HealTimeout)
	end := nem.Now() + limit
	for {
		if err := nem.healDue(ctx, history.Never); err != nil || len(nem.active) == 0 {
			return err
		}
		if nem.Now() > end {
			return nem.NotHealed(ctx, fmt.Errorf("%s could not be healed within %v", nem.active[0].kind, limit))
		}
		if err := harness.Sleep(ctx, healRetryInterval); err != nil {
			return err
		}
	}
}

// quiesce heals all faults and checks that the cluster accepts writes within harness.HealTimeout.
func (nem *Nemesis) quiesce(ctx context.Context) error {
	if err := nem.healAll(ctx); err != nil {
		return err
	}
	begin := nem.Now()
	if err := nem.applyMutation(); err != nil {
		return err
	}
	soon, cancel := context.WithTimeout(ctx, nem.Allow(2*harness.HealTimeout))
	defer cancel()
	if err := nem.Heal(soon); err != nil {
		return nem.NotHealed(ctx, err)
	}
	if err := nem.clients.AwaitWrites(ctx); err != nil {
		return nem.NotHealed(ctx, err)
	}
	took := nem.Now() - begin
	nem.Report.Count("quiesces", 1)
	nem.Report.MaxFigure("healed after, worst s", took.Seconds())
	if took > nem.Allow(harness.HealTimeout) {
		nem.Report.Violatef("liveness", "after the last fault was healed, it took %v until all members served and accepted writes",
			took)
	}
	if nem.quiesced != nil {
		nem.quiesced(ctx)
	}
	return nil
}

// reserve picks a random running member that no other fault has reserved, and reserves it until
// release. It returns errSkipped if there is none.
func (nem *Nemesis) reserve(how string) (*procs.Member, error) {
	free := nem.free(how)
	if len(free) == 0 {
		return nil, errSkipped
	}
	m := free[nem.rng.IntN(len(free))]
	nem.busy[m] = how
	return m, nil
}

// free returns the members that a fault may reserve.
func (nem *Nemesis) free(how string) (out []*procs.Member) {
	for _, m := range nem.Cluster.Members {
		spared := nem.opt.Survivor && m.ID == 0 && how != "pause"
		if nem.busy[m] == "" && m.Running() && !spared {
			out = append(out, m)
		}
	}
	return out
}

func (nem *Nemesis) release(m *procs.Member) { delete(nem.busy, m) }

// anyRunning returns a random running member, reserved or not, or nil if none runs.
func (nem *Nemesis) anyRunning() *procs.Member {
	var running []*procs.Member
	for _, m := range nem.Cluster.Members {
		if m.Running() {
			running = append(running, m)
		}
	}
	if len(running) == 0 {
		return nil
	}
	return running[nem.rng.IntN(len(running))]
}
