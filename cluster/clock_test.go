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
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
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

func TestTTLsKeepTimeOnSlowDisks(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for _, members := range []int{1, 3} {
		t.Run(fmt.Sprint(members), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				const ttl, sync = 15 * time.Second, 1200 * time.Millisecond
				c := clustertest.Prepare(t, clustertest.Options{Members: members})
				for i := range members {
					c.Config(i).ElectionTimeout = 2 * time.Second
				}
				c.Restart([]int{0, 1, 2}[:members]...)
				nodetest.AwaitVersion(t, c, formats.Cluster)
				letLeadAll(t, c.Nodes[0])
				space, sent := nodetest.Space(t, c.Nodes[0]), time.Now()
				setTTLs(t, c.Nodes[0], "/k", int64(ttl.Seconds()))
				for i := range members {
					c.Host(i).SlowDisk(sync + time.Duration(i)*7*time.Millisecond)
				}
				for _, age := range []time.Duration{ttl, ttl + 6*sync} { // the expiry itself takes up to four syncs
					time.Sleep(time.Until(sent.Add(age)))
					_, missing := c.Nodes[0].Get(t.Context(), cluster.Read{Key: store.ParseKey("/k")})
					r, err := space.Range(t.Context(), &pb.RangeRequest{Key: []byte("/k"), Serializable: true}, nil)
					if v2, v3 := missing == nil, r.GetCount() > 0; err != nil || v2 != v3 || v2 != (age == ttl) {
						t.Errorf("after %v the key exists: %t in v2, %t in v3 (%v)", age, v2, v3, err)
					}
				}
			})
		})
	}
}

func TestStalledDiskStopsTheClock(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		mustDo(t, c.Nodes[0], withTTL("/k", 15, false))
		for range 2 {
			time.Sleep(time.Second)
			resume := c.Host(0).StallDisk()
			time.Sleep(30 * time.Second)
			resume()
		}
		if time.Sleep(time.Second); !exists(t, c.Nodes[0], "/k") {
			t.Error("a key has expired while nobody could renew it")
		}
	})
}
