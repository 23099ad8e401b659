package fault

import (
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// planUpgrades spreads the steps of a rolling upgrade evenly over the time of the faults, so that some faults
// come before the first step and some after the last. It plans nothing without procs.Config.Upgrade.
func (nem *Nemesis) planUpgrades() {
	steps := len(nem.Cluster.AwaitingUpgrade())
	if steps == 0 {
		return
	}
	nem.upgradeInterval = nem.opt.Duration / time.Duration(steps+1)
	nem.nextUpgrade = nem.Now() + nem.upgradeInterval
}

// dueUpgrade returns the member or the gateway that is to be upgraded now, or nil.
func (nem *Nemesis) dueUpgrade() *procs.Member {
	waiting := nem.Cluster.AwaitingUpgrade()
	if len(waiting) == 0 || nem.Now() < nem.nextUpgrade {
		return nil
	}
	// The cluster version does not wait for a member that is replacing itself, and could lock it out.
	if nem.recovering != nil {
		return nil
	}
	m := waiting[0]
	if nem.busy[m] != "" || !m.Running() {
		return nil
	}
	return m
}

// upgradeIfDue restarts the next member on the new binary. Other faults stay active, and may hit it while it starts.
func (nem *Nemesis) upgradeIfDue() error {
	m := nem.dueUpgrade()
	if m == nil {
		return nil
	}
	nem.Logf("upgrade %s", m.Name)
	if err := m.Stop(); err != nil {
		return err
	}
	m.Upgrade()
	nem.Report.CountFault("upgrade")
	nem.nextUpgrade = nem.Now() + nem.upgradeInterval
	return m.Start()
}

// upgradeIsOver reports whether everything has run the new binary under faults for a while.
func (nem *Nemesis) upgradeIsOver() bool {
	return len(nem.Cluster.AwaitingUpgrade()) == 0 && nem.Now() >= nem.nextUpgrade
}

// finishUpgrade injects more faults if the earlier ones have delayed the upgrade.
func (nem *Nemesis) finishUpgrade(ctx context.Context) error {
	limit := nem.Now() + nem.Allow(2*nem.opt.Duration)
	for !nem.upgradeIsOver() {
		if nem.Now() > limit {
			nem.Report.MarkInconclusive("the faults left no time to finish the upgrade")
			return nil
		}
		if err := nem.injectUntil(ctx, nem.Now()+nem.upgradeInterval); err != nil {
			return err
		}
	}
	return nil
}

// isLastOldMember reports whether m is the only member that a rolling upgrade has not reached.
func isLastOldMember(c *procs.Cluster, m *procs.Member) bool {
	waiting := slices.DeleteFunc(c.AwaitingUpgrade(), func(w *procs.Member) bool { return w == c.Gateway })
	return slices.Equal(waiting, []*procs.Member{m})
}
