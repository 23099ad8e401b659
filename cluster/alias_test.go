package cluster_test

import (
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// The cluster is restored, so its member IDs say nothing about its token.
func TestJoinThroughAnAlias(t *testing.T) {
	for name, tc := range map[string]struct {
		mode         cluster.JoinMode
		theirs, ours string
		joins        bool
	}{
		"the same token":    {cluster.JoinAuto, "shop", "shop", true},
		"another token":     {cluster.JoinAuto, "shop", "test", false},
		"the default token": {cluster.JoinAuto, "etcd-cluster", "etcd-cluster", false},
		"a cluster key":     {cluster.JoinOnly, "etcd-cluster", "etcd-cluster", true},
	} {
		t.Run(name, func(t *testing.T) {
			runWithDNS(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{Members: 2})
				first := c.Config(0)
				first.Token = tc.theirs
				first.InitialCluster = first.InitialCluster[:1]
				first.ListenPeerURLs = append(first.ListenPeerURLs, "http://"+c.Host(0).IP()+":2390")
				mustRestore(t, first, backupWithOldKey(t))
				if tc.mode == cluster.JoinOnly { // a cluster key is on both sides
					first.Join = cluster.JoinOnly
				}
				c.Restart(0)
				simtest.Of(t).SetRecord("balancer.test", simtest.Record{Host: c.Host(0)})

				second := c.Config(1)
				second.Join = tc.mode
				second.Token = tc.ours
				second.InitialCluster = []cluster.Peer{{Name: "seed", URLs: []string{"http://balancer.test:2390"}}, second.InitialCluster[1]}
				joiner := begin(t, c, 1)
				if tc.joins {
					wantOldKey(t, joiner.serves())
				} else {
					joiner.waits(joiner.told, "another cluster", "--initial-cluster-token")
				}
			})
		})
	}
}
