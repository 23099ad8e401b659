package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const neverHadAPeer = "has never had a peer"

// joinAll lists all machines in the --join of some members.
func joinAll(c *clustertest.Cluster, members ...int) {
	var all []cluster.Peer
	for i := range c.Nodes {
		all = append(all, cluster.Peer{URLs: c.Config(i).AdvertisePeerURLs})
	}
	for _, i := range members {
		c.Config(i).InitialCluster = all
	}
}

// failureOf returns why a member fails in the next seconds, or "".
func failureOf(n *cluster.Node) string {
	select {
	case err := <-n.Failed():
		return err.Error()
	case <-time.After(15 * time.Second):
		return ""
	}
}

func TestLoneMemberYieldsToItsCluster(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		joinAll(c, 0, 1, 2)
		c.Restart(0, 1, 2)
		mustPut(t, c.Nodes[0], "/old", "v")
		c.Stop(0)
		c.PutData(0, "")
		mustFound(t, c.Config(0))
		begin(t, c, 0).failsWith("no key was ever written to it")

		t.Log("the cluster starts later")
		c.Stop(1)
		c.Stop(2)
		c.Restart(0)
		mustPut(t, c.Nodes[0], "/precious", "v")
		c.Restart(1, 2)
		if got := failureOf(c.Nodes[0]); !strings.Contains(got, "clients have written keys to it") {
			t.Fatalf("the lone member fails with %q", got)
		}
		c.Stop(0)
		c.PutData(0, "")
		c.Restart(0)
		wantOldKey(t, c.Nodes[0])
	})
}

func TestLoneMemberAndItsClone(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 2)
		c.PutData(1, c.CopyData(0))
		clone := c.CopyData(0)
		c.Restart(0)
		begin(t, c, 1).failsWith("is a copy")

		t.Log("the clone starts first")
		c.Stop(0)
		c.PutData(0, clone)
		joinAll(c, 0)
		c.Restart(1)
		begin(t, c, 0).failsWith(neverHadAPeer)
	})
}

func TestLoneCloneHoldsUpNoEstablishedMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Restart(0)
		c.Stop(0)
		c.PutData(2, c.CopyData(0))
		c.Restart(0, 1)
		c.Stop(0)
		c.Config(2).InitialCluster = nil
		c.Restart(2)
		joinAll(c, 0)
		c.Restart(0)
		mustPut(t, c.Nodes[0], "/k", "v")
		c.Stop(2)
		c.Config(2).InitialCluster = []cluster.Peer{{URLs: c.Config(1).AdvertisePeerURLs}}
		c.Stop(0)
		begin(t, c, 2).failsWith("from before the others joined")
	})
}

func TestLoneMemberGoesOn(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for name, prepare := range map[string]func(*testing.T, *clustertest.Cluster){
		"recovered": func(_ *testing.T, c *clustertest.Cluster) {
			c.Restart(2)
			c.Stop(2)
			c.Config(2).ForceNewCluster = true
			joinAll(c, 2)
		},
		"shrunk": func(t *testing.T, c *clustertest.Cluster) {
			c.Config(3).InitialCluster = []cluster.Peer{{URLs: c.Config(2).AdvertisePeerURLs}}
			c.Restart(2, 3)
			if err := c.Nodes[2].RemoveMember(t.Context(), c.Nodes[3].Status().ID); err != nil {
				t.Fatal(err)
			}
			c.Stop(3)
			c.Stop(2)
			joinAll(c, 2)
		},
		"joins itself at another address": func(_ *testing.T, c *clustertest.Cluster) {
			alias := []string{"http://" + c.Host(2).FreeAddress()}
			c.Config(2).InitialCluster = []cluster.Peer{{URLs: alias}}
			c.Config(2).ListenPeerURLs = append(alias, c.Config(2).ListenPeerURLs...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := prepareJoinOnly(t, 4)
				c.Restart(0, 1)
				c.Config(2).InitialCluster = nil
				mustFound(t, c.Config(2))
				prepare(t, c)
				if got := failureOf(begin(t, c, 2).serves()); got != "" {
					t.Error(got)
				}
			})
		})
	}
}
