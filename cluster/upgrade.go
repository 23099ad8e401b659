package cluster

import (
	"cmp"
	"context"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/internal/formats"
)

// UpgradeStatus is one member's view of the cluster's version, which says what its members may store
// and send. It rises by itself when all members support a newer one.
type UpgradeStatus = upgrade.Status

// UpgradeWait names a member that keeps the cluster's version from rising, and the reason.
type UpgradeWait = upgrade.Wait

// newUpgrader returns this member's part in raising the cluster's version.
func (n *Node) newUpgrader() *upgrade.Upgrader {
	return upgrade.New(upgrade.Config{
		Members: n.members, Offered: n.cfg.offeredVersion(), Directory: n.id.Required(), Log: n.log,
		Require: func(version int) error {
			return n.updateIdentity(func(id *datadir.Identity) { id.Require(version) })
		},
	})
}

// runUpgrader runs the upgrader from the end of the start until ctx ends.
func (n *Node) runUpgrader(ctx context.Context) {
	select {
	case <-n.life.Entered(lifecycle.Serving):
		n.upgrader.Run(ctx)
	case <-ctx.Done():
	}
}

// logWayBack tells the operator, before the stores are opened, that an earlier release still accepts the
// data directory, and for how long.
func (n *Node) logWayBack() {
	required := n.id.Required()
	if !n.id.Started || required >= formats.Cluster {
		return
	}
	n.log.Info().Int("version", required).Int("supported", formats.Cluster).Bool("held", n.cfg.offeredVersion() <= required).
		Msgf("this member can go back to release %s until all members support a newer cluster version; --max-cluster-version keeps that way open",
			formats.OldestRelease(required))
}

// offeredVersion returns the newest cluster version that this member agrees to.
func (c *Config) offeredVersion() int {
	return min(cmp.Or(c.MaxClusterVersion, formats.Cluster), formats.Cluster)
}
