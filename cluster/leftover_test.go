package cluster_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// In each case member 0 has served alone, and then restarts with a list of three.
func TestLeftoverDataDirectory(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		state  cluster.JoinMode
		before func(*testing.T, *clustertest.Cluster)
		want   float64
	}{
		"meant for a new cluster":     {cluster.JoinNew, nil, 1},
		"growing":                     {cluster.JoinExisting, nil, 0},
		"growing with the state auto": {cluster.JoinAuto, nil, 0},
		"restored": {cluster.JoinNew, func(t *testing.T, c *clustertest.Cluster) {
			c.PutData(0, "")
			mustRestore(t, c.Config(0), backupWithOldKey(t))
		}, 0},
		"shrunk": {cluster.JoinNew, func(t *testing.T, c *clustertest.Cluster) {
			c.Restart(0)
			second := c.Join(0)
			if err := c.Nodes[0].RemoveMember(t.Context(), c.Nodes[second].Status().ID); err != nil {
				t.Fatal(err)
			}
			c.Stop(second)
			c.Stop(0)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{Members: 3})
				three := c.Config(0).InitialCluster
				c.Config(0).InitialCluster = three[:1]
				c.Restart(0)
				c.Stop(0)
				if tc.before != nil {
					tc.before(t, c)
				}
				c.Config(0).InitialCluster = three
				c.Config(0).Join = tc.state
				s := begin(t, c, 0)
				n := s.serves()
				time.Sleep(2 * time.Second)
				logged := s.log.With("a cluster of its own", "move its data directory aside")
				if got := sumGauge(t, n, "witan_initial_cluster_ignored"); got != tc.want || (logged != nil) != (tc.want > 0) {
					t.Errorf("the metric is %v, want %v; logged: %q", got, tc.want, logged)
				}
			})
		})
	}
}

// In each case member 0 has served alone, and must not go on doing so under a list that describes another cluster.
func TestLeftoverDataDirectoryIsRefused(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for name, tc := range map[string]struct {
		before  func(*clustertest.Cluster)
		finding string
	}{
		"the list lacks it":         {func(c *clustertest.Cluster) { c.Config(0).InitialCluster[0].URLs = c.Move(0) }, "lacks this member's stored peer URL"},
		"the others have a cluster": {func(c *clustertest.Cluster) { c.Restart(1, 2) }, "running as another cluster"},
	} {
		for _, state := range []cluster.JoinMode{cluster.JoinNew, cluster.JoinExisting, cluster.JoinAuto} {
			t.Run(name+"/"+string(state), func(t *testing.T) {
				simtest.Run(t, func(t *testing.T) {
					c := clustertest.Prepare(t, clustertest.Options{Members: 3})
					cfg := c.Config(0)
					three := slices.Clone(cfg.InitialCluster)
					cfg.InitialCluster = three[:1]
					c.Restart(0)
					mustPut(t, c.Nodes[0], "/old", "v")
					c.Stop(0)
					cfg.InitialCluster, cfg.Join = three, state
					tc.before(c)
					begin(t, c, 0).failsWith(tc.finding)

					// The cure keeps the keys, whatever the entry calls the member.
					cfg.InitialCluster = []cluster.Peer{{Name: "former", URLs: cfg.AdvertisePeerURLs}}
					wantOldKey(t, begin(t, c, 0).serves())
				})
			})
		}
	}
}

// prepareLeftover returns three stopped members with one list. Member 0 has served alone before.
func prepareLeftover(t *testing.T) *clustertest.Cluster {
	c := clustertest.Prepare(t, clustertest.Options{Members: 3})
	three := c.Config(0).InitialCluster
	c.Config(0).InitialCluster = three[:1]
	c.Restart(0)
	c.Stop(0)
	c.Config(0).InitialCluster = three
	return c
}

// startUnnoticed starts member 0 while it cannot reach the others.
func startUnnoticed(c *clustertest.Cluster) {
	simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
	c.Restart(0)
}

func TestFoundersRefuseBesideALeftover(t *testing.T) {
	t.Parallel()
	const cure = "stop it, move its data directory aside"
	for name, refuse := range map[string]func(*testing.T, *clustertest.Cluster){
		"it starts first": func(t *testing.T, c *clustertest.Cluster) {
			c.Restart(0)
			begin(t, c, 1).failsWith(cure)
			begin(t, c, 2).failsWith(cure)
		},
		"it still has its old name": func(t *testing.T, c *clustertest.Cluster) {
			configured := *c.Config(0)
			c.Config(0).Name = "default"
			c.Config(0).InitialCluster = []cluster.Peer{{Name: "default", URLs: configured.AdvertisePeerURLs}}
			c.Restart(0)
			begin(t, c, 1).failsWith(cure)
			*c.Config(0) = configured
		},
		"it appears while a founder waits": func(t *testing.T, c *clustertest.Cluster) {
			startUnnoticed(c)
			founder := begin(t, c, 1)
			founder.waits(founder.told, "it catches up")
			simtest.Of(t).Heal()
			founder.failsWith(cure)

			again := begin(t, c, 1)
			again.failsWith(cure)
			if started := again.log.With("starting member"); started != nil {
				t.Errorf("the restarted founder could have voted: %q", started)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := prepareLeftover(t)
				refuse(t, c)
				c.Stop(0)
				c.PutData(0, "")
				c.Restart(0, 1, 2)
				mustPut(t, c.Nodes[0], "/k", "v")
				clustertest.SameHashes(t, c)
			})
		})
	}
}

// Two clusters can still arise across a partition. Both may then hold keys, so neither stops, and both can grow.
func TestOtherClusterDoesNotStopARunningMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareLeftover(t)
		startUnnoticed(c)
		c.Restart(1, 2)
		simtest.Of(t).Heal()
		c.Stop(1)
		c.Config(1).StrictReconfig = false // it would refuse while member 0 has never started
		c.Restart(1)
		leftover := c.Nodes[0]
		c.Nodes[0] = nil // Join takes the list of members from the first node
		joined := c.Join(1)
		c.Nodes[0] = leftover
		mustPut(t, c.Nodes[joined], "/new", "v")
		poll.Until(t, "the metric reports the others", func() bool { return sumGauge(t, c.Nodes[0], "witan_initial_cluster_ignored") == 2 })
		mustPut(t, c.Nodes[0], "/old", "v")
	})
}

func TestClientPortInInitialCluster(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 2})
		c.Config(0).InitialCluster[1].URLs = []string{"http://" + c.Host(1).IP() + ":2380"}
		serveAt(t, c.Host(1), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, `{"errorCode":300,"message":"Raft Internal Error"}`, http.StatusServiceUnavailable)
		}))
		for _, state := range []cluster.JoinMode{cluster.JoinAuto, cluster.JoinNew} {
			c.Config(0).Join = state
			s := begin(t, c, 0)
			s.waits(s.told, "probably a client port", "--listen-peer-urls")
			s.stop()
		}
		c.PutData(0, "")
		c.Config(0).Join = cluster.JoinExisting
		begin(t, c, 0).failsWith("probably a client port")
	})
}

func TestLostLargePacketsShowAsStalls(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		letLeadAll(t, c.Nodes[0])
		stalls := func() bool { return sumGauge(t, c.Nodes[0], "witan_peer_stalls") > 0 }
		for range 3 {
			simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(2)})
			time.Sleep(5 * time.Second)
			simtest.Of(t).Heal()
			time.Sleep(5 * time.Second)
		}
		if stalls() {
			t.Fatal("a flapping link counts as one that loses large packets")
		}
		c.Host(0).SetLink(c.Host(2), simtest.Link{MTU: 1400})
		mustPut(t, c.Nodes[0], "/large", strings.Repeat("x", 4000))
		time.Sleep(20 * time.Second)
		poll.Until(t, "the stalls are reported", stalls)
		simtest.Of(t).Heal()
		time.Sleep(40 * time.Second)
		if stalls() {
			t.Error("the report outlasts the fault")
		}
	})
}
