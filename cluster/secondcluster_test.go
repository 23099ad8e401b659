package cluster_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// initAgain gives member 0 the directory of "witan init --await-empty-peers", and lists all members as everybody's contacts.
func initAgain(t *testing.T, c *clustertest.Cluster) {
	t.Helper()
	var all []cluster.Peer
	for i := range c.Nodes {
		all = append(all, cluster.Peer{URLs: c.Config(i).AdvertisePeerURLs})
	}
	for i := range c.Nodes {
		c.Config(i).InitialCluster = all
	}
	c.PutData(0, "")
	founder := c.Config(0).Offline()
	founder.AwaitEmptyPeers = true
	if err := offline.Found(founder, foundersHash); err != nil {
		t.Fatal(err)
	}
}

func TestFounderAwaitsEmptyPeers(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		initAgain(t, c)
		founder, second := begin(t, c, 0), begin(t, c, 1)
		time.Sleep(time.Minute)
		founder.waits(founder.log, "said that they are empty", c.Config(2).AdvertisePeerURLs[0])
		second.waits(second.log, "finds no cluster")
		third := begin(t, c, 2)
		for _, s := range []*starting{founder, second, third} {
			s.serves()
		}
		founder.stop()
		begin(t, c, 0).serves() // only the first start waits
	})
}

// Two members have lost their volumes, the third is slow to return, and the operator repeats init.
func TestRepeatedInitFoundsNoSecondCluster(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Restart(0, 1, 2)
		for i := range 3 {
			c.Stop(i)
		}
		c.PutData(1, "")
		initAgain(t, c)
		founder, second := begin(t, c, 0), begin(t, c, 1)
		time.Sleep(time.Minute)
		begin(t, c, 2)
		founder.failsWith("already has data")
		if second.ended() {
			t.Errorf("the empty member has started: %v", second.err)
		}
		begin(t, c, 0).failsWith("already has data")
	})
}

func TestTokenDecidesWhoJoins(t *testing.T) {
	t.Parallel()
	const unset = "etcd-cluster"
	for name, tc := range map[string]struct {
		clusters, joiners string
		added, refused    bool
	}{
		"two tokens":            {clusters: "production", joiners: "test", refused: true},
		"after member add":      {clusters: "production", joiners: "test", added: true},
		"one token":             {clusters: "production", joiners: "production"},
		"the joiner's default":  {clusters: "production", joiners: unset},
		"the cluster's default": {clusters: unset, joiners: "test"},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{Members: 2})
				first, joiner := c.Config(0), c.Config(1)
				first.InitialCluster, first.Token = first.InitialCluster[:1], tc.clusters
				first.Join = cluster.JoinAuto
				joiner.Join, joiner.Token = cluster.JoinAuto, tc.joiners
				c.Restart(0)
				if tc.added {
					if _, err := c.Nodes[0].AddMember(t.Context(), joiner.AdvertisePeerURLs); err != nil {
						t.Fatal(err)
					}
				}
				if !tc.refused {
					begin(t, c, 1).serves()
					return
				}
				begin(t, c, 1).failsWith("another --initial-cluster-token")
				if members := c.Nodes[0].Members(); len(members) != 1 {
					t.Errorf("the cluster has the members %v", members)
				}
			})
		})
	}
}

func TestErrIfNoAuth(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		open := errors.New("authentication is off")
		c := clustertest.Start(t, clustertest.Options{Members: 1})
		c.Stop(0)
		c.Config(0).ErrIfNoAuth = open
		begin(t, c, 0).failsWith(open.Error())
		c.PutData(0, "")
		mustFound(t, c.Config(0))
		begin(t, c, 0).serves()
	})
}

// Before it opens a data directory, etcd must be able to write a file .touch in it.
func TestDataDirectoryKeepsEtcdOut(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 1})
		cfg := c.Config(0)
		guard := filepath.Join(cfg.DataDir, ".touch")
		start := func() { c.Restart(0); c.Stop(0) }
		for name, create := range map[string]func(){
			"a first start": start,
			"init":          func() { mustFound(t, cfg) },
			"a restore":     func() { mustRestore(t, cfg, backupWithOldKey(t)) },
			"an upgrade":    func() { start(); mustRemove(t, guard); start() },
			"etcd's file":   func() { start(); mustRemove(t, guard); mustWrite(t, guard, ""); start() },
		} {
			c.PutData(0, "")
			create()
			explanation, err := os.ReadFile(filepath.Join(guard, "README"))
			if err != nil || len(explanation) == 0 || os.WriteFile(guard, nil, 0o600) == nil {
				t.Errorf("after %s, etcd is not kept out: %v", name, err)
			}
		}
	})
}
