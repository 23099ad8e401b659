package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

func TestV3SpaceIsReplicated(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, SnapshotCount: 5})
		for i := range 6 {
			writer, reader := c.Nodes[i%3], c.Nodes[(i+1)%3]
			revision := nodetest.V3Put(t, nodetest.Space(t, writer), "k", fmt.Sprint(i), 0)
			resp, err := nodetest.Space(t, reader).Range(t.Context(), &pb.RangeRequest{Key: []byte("k")}, nil)
			if err != nil || revision != int64(i+2) || len(resp.Kvs) != 1 || resp.Kvs[0].ModRevision != revision {
				t.Fatalf("write %d has revision %d, and the next member reads %v, %v", i, revision, resp, err)
			}
			if h, s := resp.Header, reader.Status(); h.ClusterId != s.ClusterID || h.MemberId != s.ID || h.RaftTerm == 0 || h.Revision != revision {
				t.Errorf("header %v", h)
			}
		}

		// The log is cut meanwhile, so the member needs a snapshot.
		c.Stop(2)
		for i := range 30 {
			nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), fmt.Sprint("k", i), "v", 0)
		}
		c.Restart(2)
		watcher, err := nodetest.Space(t, c.Nodes[2]).Watch(&pb.WatchCreateRequest{Key: []byte("k29"), StartRevision: 2})
		if err != nil {
			t.Fatal(err)
		}
		defer watcher.Close()
		if events, err := watcher.Next(t.Context()); err != nil || len(events) != 1 || events[0].Kv.ModRevision != 37 {
			t.Errorf("after the snapshot: %v, %v", events, err)
		}
		clustertest.SameHashes(t, c)

		c.Stop(0)
		c.Stop(1)
		resp, err := nodetest.Space(t, c.Nodes[2]).Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Serializable: true}, nil)
		if err != nil || resp.Count != 1 {
			t.Errorf("a serializable read without a quorum: %v, %v", resp, err)
		}
		c.Stop(2)
		if _, err := watcher.Next(t.Context()); !errors.Is(err, v3kv.ErrWatchEnded) {
			t.Errorf("a watcher of a stopped member: %v", err)
		}
	})
}

func TestV3SpaceNeedsOnlyAQuorumOfInitialMembers(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		c.Restart(0, 1)
		poll.Until(t, "an idle replica shows no lag", func() bool {
			s := nodetest.Space(t, c.Nodes[0]).Status()
			return s.Leader != 0 && s.RaftIndex > 0 && s.RaftAppliedIndex == s.RaftIndex
		})
		nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), "k", "early", 0)
		c.Restart(2)
		if kv := nodetest.V3Get(t, nodetest.Space(t, c.Nodes[2]), "k"); string(kv.GetValue()) != "early" {
			t.Errorf("the late founder reads %v", kv)
		}
		poll.Until(t, "the late founder votes", func() bool { return len(c.Nodes[0].Status().Added[0].Voters) == 3 })
	})
}

func TestV3SaysWhatItWaitsFor(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).MaxClusterVersion = 1
		c.Restart(0)
		awaitWaits(t, c.Nodes[0], "m0 held")
		if _, err := c.Nodes[0].Flat(); err == nil || !strings.Contains(err.Error(), `member "m0" has a lower --max-cluster-version`) {
			t.Errorf("at version 1: %v", err)
		}
	})
}

func TestLostV3StoreIsRebuilt(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		for i := range c.Nodes {
			c.Config(i).MemoryLimit = 128 << 20 // the smallest queues
		}
		c.Restart(0, 1, 2)
		large := strings.Repeat("0123456789abcdef", 10<<20/16)
		follower := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return nodetest.Space(t, n).Leader() != n.Status().ID })
		nodetest.V3Put(t, nodetest.Space(t, c.Nodes[follower]), "k", large, 0)

		c.Stop(follower)
		if err := os.RemoveAll(filepath.Join(c.Config(follower).DataDir, "group-flat")); err != nil {
			t.Fatal(err)
		}
		c.Restart(follower)
		if kv := nodetest.V3Get(t, nodetest.Space(t, c.Nodes[follower]), "k"); !bytes.Equal(kv.GetValue(), []byte(large)) {
			t.Errorf("the rebuilt store has %d bytes", len(kv.GetValue()))
		}
		clustertest.SameHashes(t, c)
	})
}
