package v3group_test

import (
	"context"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// The only member reads without raft. That must end when another can be ahead of it.
func TestSingleMemberReadsNeedAQuorumOnceItGrows(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		first := nodetest.Space(t, c.Nodes[0])
		nodetest.V3Get(t, first, "k")
		second := c.Join(0)
		poll.Until(t, "both members vote", func() bool { return len(c.Nodes[0].Status().Added[0].Voters) == 2 })
		c.Stop(second)
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if resp, err := first.Range(ctx, &pb.RangeRequest{Key: []byte("k")}, nil); err == nil {
			t.Errorf("a linearizable read without a quorum: %v", resp)
		}
	})
}

func TestLeaseKeepsItsTimeThroughAnElection(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		space := nodetest.Space(t, c.Nodes[0])
		grant := func(ttl int64) *pb.LeaseGrantResponse {
			resp, err := space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{TTL: ttl})
			if err != nil {
				t.Fatal(err)
			}
			return resp
		}
		left := func(id int64) int64 {
			resp, err := space.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: id})
			if err != nil {
				t.Fatal(err)
			}
			return resp.TTL
		}
		long, began := grant(1000), time.Now()
		short := grant(-1)
		if long.ID <= 0 || long.TTL != 1000 || short.TTL < 1 {
			t.Fatalf("granted %v and %v", long, short)
		}
		poll.Until(t, "the short lease has ended", func() bool { return left(short.ID) == -1 })
		if lived := time.Since(began); lived < time.Duration(short.TTL)*time.Second {
			t.Errorf("a lease of %d s has ended after %v", short.TTL, lived)
		}
		nodetest.V3Put(t, space, "k", "v", long.ID)
		before := left(long.ID)

		leader := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.Status().ID == space.Leader() })
		leader = max(leader, 0)
		c.Stop(leader)
		space = nodetest.Space(t, c.Nodes[(leader+1)%3])
		if after := left(long.ID); after > before || after < 0 || before >= 999 {
			t.Errorf("%d s were left before the election, and %d s after it", before, after)
		}
		renewed, err := space.LeaseKeepAlive(t.Context(), long.ID, short.ID)
		if err != nil || renewed[0].TTL != 1000 || renewed[1].TTL != 0 || renewed[1].ID != short.ID {
			t.Errorf("renewed %v, %v", renewed, err)
		}
		if _, err := space.LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: long.ID}); err != nil || nodetest.V3Get(t, space, "k") != nil {
			t.Errorf("the key outlives its lease: %v", err)
		}
	})
}
