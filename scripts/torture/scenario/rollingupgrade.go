package scenario

import (
	"context"
	"errors"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// rollingUpgrade is nemesis on a cluster that starts on the other binary and is upgraded meanwhile.
type rollingUpgrade struct{ *nemesis }

func newRollingUpgrade() *rollingUpgrade {
	n := newNemesis()
	n.name, n.summary = "rolling-upgrade", "upgrade a cluster of --other-binary member by member, under random faults"
	n.wantsSeam = false   // releases have none
	n.SnapshotCount = 200 // so that members catch up from the snapshots of the other release
	return &rollingUpgrade{n}
}

func (s *rollingUpgrade) execute(ctx context.Context, run *harness.Run) error {
	if s.Kind != procs.Witan || s.OtherBinary == "" {
		return errors.New("this scenario needs witan, and the release to upgrade from as --other-binary")
	}
	from, to, err := run.ClusterVersions(ctx)
	if err != nil {
		return err
	}
	if from > to {
		return errors.New("--other-binary has a higher cluster version than --binary")
	}
	run.Logf("upgrading from cluster version %d to %d", from, to)
	c := run.Config.Cluster()
	c.Upgrade = true
	if err := s.executeOn(ctx, run, c); err != nil {
		return err
	}
	run.CheckClusterVersion(ctx, to)
	return nil
}
