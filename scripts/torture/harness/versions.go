package harness

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// ClusterVersions returns the cluster versions of Config.OtherBinary and Config.Binary.
func (r *Run) ClusterVersions(ctx context.Context) (other, own int, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.Allow(StartTimeout))
	defer cancel()
	if other, err = procs.ClusterVersionOf(ctx, r.Config.OtherBinary, r.Config.Dir); err != nil {
		return 0, 0, fmt.Errorf("--other-binary: %w", err)
	}
	if own, err = procs.ClusterVersionOf(ctx, r.Config.Binary, r.Config.Dir); err != nil {
		return 0, 0, fmt.Errorf("--binary: %w", err)
	}
	return other, own, nil
}

// limitClusterVersion keeps a cluster that stays mixed at the version of its older release. Otherwise a newer
// member could not bootstrap with an older one, and the removal of the last older member would lock its release out.
func (r *Run) limitClusterVersion(ctx context.Context, c *procs.Config) error {
	if c.Kind != procs.Witan || c.OtherBinary == "" || c.Upgrade {
		return nil
	}
	other, own, err := r.ClusterVersions(ctx)
	if err != nil {
		return err
	}
	c.MaxClusterVersion = min(other, own)
	r.Logf("the cluster stays at version %d", c.MaxClusterVersion)
	return nil
}

// CheckClusterVersion waits until every member shows this cluster version, and records a violation if one does not.
func (r *Run) CheckClusterVersion(ctx context.Context, want int) {
	err := r.Retry(ctx, ConvergeTimeout, func(context.Context) error {
		for _, m := range r.Cluster.Members {
			got, err := m.ClusterVersion(ctx) // not the context of the attempt, whose end would hide the answer
			if err != nil {
				return err
			}
			if got != want {
				return fmt.Errorf("%s shows cluster version %d, not %d", m.Name, got, want)
			}
		}
		return nil
	})
	if err != nil {
		r.Report.Violatef("cluster-version", "%v", err)
		return
	}
	r.Logf("all members show cluster version %d", want)
}
