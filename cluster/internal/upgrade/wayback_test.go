package upgrade_test

import (
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestWayBackClosesWithAWarning(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		log := nodetest.KeepLog(c, 0)
		c.Config(0).MaxClusterVersion = formats.ClusterGroups
		for range 2 { // the founding raises the version, and the restart holds it
			c.Restart(0)
			nodetest.AwaitVersion(t, c, formats.ClusterGroups)
			c.Stop(0)
		}
		if lines := log.With("way back"); len(lines) > 0 {
			t.Errorf("no way back was closed, but the log has %q", lines)
		}

		c.Config(0).MaxClusterVersion = 0
		c.Restart(0)
		nodetest.AwaitVersion(t, c, formats.Cluster)
		releases := "releases before " + formats.OldestRelease(formats.Cluster)
		for _, text := range []string{releases + " closes", releases + " is closed"} {
			if lines := log.With(text, `"level":"warn"`, "WITAN_MAX_CLUSTER_VERSION=2"); len(lines) != 1 {
				t.Errorf("the warnings with %q: %q", text, lines)
			}
		}
	})
}
