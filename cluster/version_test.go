package cluster_test

import (
	"errors"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestVersionsOf(t *testing.T) {
	for _, want := range []cluster.Versions{
		{Server: "2.3.8", Cluster: "2.3.0"},
		{Server: "3.5.21", Cluster: "3.5.0"},
		{Server: "3.7.4", Cluster: "3.7.0", Storage: "3.7.0"},
		{Server: "3.10.1", Cluster: "3.10.0", Storage: "3.10.0"},
		{Server: "odd", Cluster: "odd"},
	} {
		if got := cluster.VersionsOf(want.Server); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

// A cluster keeps the version that it claimed at its bootstrap, whatever becomes of its members and data.
// One that is bootstrapped at cluster version 1 stands for one of an earlier release.
func TestClaimedVersionIsKept(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for want, held := range map[string]int{buildinfo.V2: 1, buildinfo.V3: 0} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				check := func(when string, n *cluster.Node) {
					t.Helper()
					if got := n.EtcdVersion(); got != want {
						t.Fatalf("%s it claims %s", when, got)
					}
				}
				c := clustertest.Prepare(t, clustertest.Options{SnapshotCount: 5})
				c.Config(0).Version, c.Config(0).MaxClusterVersion = "", held
				c.Restart(0)
				check("at first", c.Nodes[0])
				if held > 0 {
					if _, err := c.Nodes[0].AddLearner(t.Context(), []string{"http://127.0.0.1:1"}); !errors.Is(err, cluster.ErrLearnersUnsupported) {
						t.Errorf("adding a learner at version 1: %v", err)
					}
				}
				c.Stop(0)
				c.Config(0).MaxClusterVersion = 0
				c.Restart(0)
				nodetest.AwaitVersion(t, c, formats.Cluster)
				check("after the rise", c.Nodes[0])

				next := c.Join(0)
				check("as a new member", c.Nodes[next])
				if err := c.Nodes[next].RemoveMember(t.Context(), c.Nodes[0].Status().ID); err != nil {
					t.Fatal(err)
				}
				awaitRemoved(t, c.Nodes[0])
				c.Stop(0)
				c.Stop(next)
				c.Config(next).ForceNewCluster = true
				c.Restart(next)
				check("after a recovery", c.Nodes[next])
				joined := c.Join(next)
				check("as a member of the recovered cluster", c.Nodes[joined])

				backup, _ := clustertest.Backup(t, c.Nodes[next])
				restored := clustertest.Restore(t, clustertest.Options{}, backup)
				restored.Stop(0)
				restored.Config(0).Version = ""
				restored.Restart(0)
				check("after a restore", restored.Nodes[0])
			})
		})
	}
}
