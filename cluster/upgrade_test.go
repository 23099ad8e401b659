package cluster_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// awaitWaits waits until a member says that the version waits for exactly these members and reasons.
func awaitWaits(t *testing.T, n *cluster.Node, want ...string) {
	t.Helper()
	poll.Until(t, fmt.Sprint("the version waits for ", want), func() bool {
		var got []string
		for _, w := range n.Status().Upgrade.WaitsFor {
			got = append(got, fmt.Sprint(w.Name, " ", w.Reason))
		}
		slices.Sort(got)
		return slices.Equal(got, want)
	})
}

func identity(t *testing.T, c *clustertest.Cluster, member int) *datadir.Identity {
	t.Helper()
	id, err := datadir.LoadIdentity(c.Config(member).DataDir)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestVersionRisesWhenAllMembersOfferIt(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		c.Config(1).MaxClusterVersion = 1
		c.Restart(0, 1, 2)
		awaitWaits(t, c.Nodes[0], "m1 held")

		// An added member that has never started holds nothing up.
		if _, err := c.Nodes[0].AddMember(t.Context(), cluster.PeerURLs{"http://" + simtest.Of(t).NewHost().FreeAddress()}); err != nil {
			t.Fatal(err)
		}

		// A member that is down may come back with any binary.
		c.Stop(2)
		c.Stop(1)
		c.Config(1).MaxClusterVersion = 0
		c.Restart(1)
		awaitWaits(t, c.Nodes[0], "m2 unreachable")
		awaitWaits(t, c.Nodes[1], "m2 unreachable")
		for i := range c.Nodes {
			if id := identity(t, c, i); id.Format != formats.IdentityPlain {
				t.Errorf("member %d cannot go back: its identity has format %d", i, id.Format)
			}
		}

		c.Restart(2)
		nodetest.AwaitVersion(t, c, formats.Cluster)
		awaitWaits(t, c.Nodes[0])
		for i := range c.Nodes {
			if id := identity(t, c, i); id.Format != formats.IdentityVersioned || id.Required() != formats.Cluster {
				t.Errorf("an older binary would open member %d: format %d, version %d", i, id.Format, id.Version)
			}
		}
	})
}

func TestVersionNeverFalls(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		nodetest.AwaitVersion(t, c, formats.Cluster)
		c.Stop(0)
		c.Config(0).MaxClusterVersion, c.Config(0).ForceNewCluster = 1, true // a recovery begins a new log
		c.Restart(0)
		c.Config(0).ForceNewCluster = false
		joined := c.Join(0)
		for _, i := range []int{0, joined} {
			if s := c.Nodes[i].Status().Upgrade; s.Cluster != formats.Cluster || identity(t, c, i).Required() != formats.Cluster {
				t.Errorf("member %d: %+v", i, s)
			}
		}
	})
}

// A member may stop between its promise and the rise. Its next start opens the way back again.
func TestRestartVoidsAPromise(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).MaxClusterVersion = 1
		c.Restart(0)
		c.Stop(0)
		id := identity(t, c, 0)
		id.Require(formats.Cluster)
		if err := id.Save(c.Config(0).DataDir); err != nil {
			t.Fatal(err)
		}
		c.Restart(0)
		awaitWaits(t, c.Nodes[0], "m0 held")
		if s := c.Nodes[0].Status().Upgrade; s.Cluster != 1 || s.Directory != 1 || identity(t, c, 0).Format != formats.IdentityPlain {
			t.Errorf("%+v", s)
		}
	})
}
