package cluster_test

import (
	"fmt"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/simtest"
)

// setTTLs gives a key of each API a TTL, and returns the lease.
func setTTLs(t *testing.T, n *cluster.Node, key string, ttl int64) int64 {
	t.Helper()
	mustDo(t, n, withTTL(key, ttl, false))
	lease, err := nodetest.Space(t, n).LeaseGrant(t.Context(), &pb.LeaseGrantRequest{TTL: ttl})
	if err != nil {
		t.Fatal(err)
	}
	nodetest.V3Put(t, nodetest.Space(t, n), key, "v", lease.ID)
	return lease.ID
}

func TestClockRestsFromItsClusterVersion(t *testing.T) {
	t.Parallel()
	for version, want := range map[int]uint64{formats.ClusterContinuity: 50, formats.ClusterRetention: 5} {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{})
				c.Config(0).MaxClusterVersion = version
				c.Restart(0)
				nodetest.AwaitVersion(t, c, version)
				setTTLs(t, c.Nodes[0], "/idle", 600)
				time.Sleep(3 * time.Second)
				before := c.Nodes[0].RaftIndexes()
				time.Sleep(5 * time.Second)
				for group, after := range c.Nodes[0].RaftIndexes() {
					if got := after - before[group]; got < want-1 || got > want+1 {
						t.Errorf("group %d has logged %d entries in 5 s, want %d", group, got, want)
					}
				}
			})
		})
	}
}

func TestTTLsAreExactWhileTheClockRests(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		nodetest.AwaitVersion(t, c, formats.Cluster)
		space := nodetest.Space(t, c.Nodes[1])
		letLeadAll(t, c.Nodes[0])
		idle, granted := setTTLs(t, c.Nodes[0], "/idle", 600), time.Now()
		time.Sleep(3 * time.Second)
		for i := range 6 { // through each member, and at another moment of a rest
			time.Sleep(time.Duration(i) * 170 * time.Millisecond)
			left, err := space.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: idle})
			if want := 600 - time.Since(granted).Seconds(); err != nil || float64(left.TTL) > want+0.1 || float64(left.TTL) < want-1.1 {
				t.Errorf("%.2f s are left, and the member says %v, %v", want, left, err)
			}
			n, sent := c.Nodes[i%3], time.Now()
			setTTLs(t, n, "/k", 2)
			for _, age := range []time.Duration{2 * time.Second, 2510 * time.Millisecond} {
				time.Sleep(time.Until(sent.Add(age)))
				if v2, v3 := exists(t, n, "/k"), nodetest.V3Get(t, space, "/k") != nil; v2 != v3 || v2 != (age == 2*time.Second) {
					t.Errorf("round %d: after %v, a key with a TTL of 2 s exists: %t in v2, %t in v3", i, age, v2, v3)
				}
			}
		}
	})
}
