package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/flatapi"
	"github.com/witan-kv/witan/internal/poll"
	"github.com/witan-kv/witan/internal/simtest"
)

// spaceOf returns the flat key space of a member, when the cluster has gained it.
func spaceOf(t *testing.T, n *cluster.Node) (space flatapi.Space) {
	t.Helper()
	poll.Until(t, "the member has the flat key space", func() bool {
		space, _ = n.Flat()
		return space != nil
	})
	return space
}

// spacePut puts a key and returns its revision.
func spacePut(t *testing.T, s flatapi.Space, key, value string, lease int64) int64 {
	t.Helper()
	resp, err := s.Put(t.Context(), &pb.PutRequest{Key: []byte(key), Value: []byte(value), Lease: lease})
	if err != nil {
		t.Fatalf("put %s: %v", key, err)
	}
	return resp.Header.Revision
}

// spaceGet reads a key linearizably. It returns nil if there is none.
func spaceGet(t *testing.T, s flatapi.Space, key string) *mvccpb.KeyValue {
	t.Helper()
	resp, err := s.Range(t.Context(), &pb.RangeRequest{Key: []byte(key)}, nil)
	if err != nil {
		t.Fatalf("get %s: %v", key, err)
	}
	if len(resp.Kvs) == 0 {
		return nil
	}
	return resp.Kvs[0]
}

func isCompacted(t *testing.T, s flatapi.Space, revision int64) bool {
	_, err := s.Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Revision: revision}, nil)
	return errors.Is(err, rpctypes.ErrGRPCCompacted)
}

func TestFlatSpaceIsReplicated(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, SnapshotCount: 5})
		for i := range 6 {
			writer, reader := c.Nodes[i%3], c.Nodes[(i+1)%3]
			revision := spacePut(t, spaceOf(t, writer), "k", fmt.Sprint(i), 0)
			resp, err := spaceOf(t, reader).Range(t.Context(), &pb.RangeRequest{Key: []byte("k")}, nil)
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
			spacePut(t, spaceOf(t, c.Nodes[0]), fmt.Sprint("k", i), "v", 0)
		}
		c.Restart(2)
		watcher, err := spaceOf(t, c.Nodes[2]).Watch(&pb.WatchCreateRequest{Key: []byte("k29"), StartRevision: 2})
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
		if resp, err := spaceOf(t, c.Nodes[2]).Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Serializable: true}, nil); err != nil || resp.Count != 1 {
			t.Errorf("a serializable read without a quorum: %v, %v", resp, err)
		}
		c.Stop(2)
		if _, err := watcher.Next(t.Context()); !errors.Is(err, flatapi.ErrWatchEnded) {
			t.Errorf("a watcher of a stopped member: %v", err)
		}
	})
}

func TestFlatSpaceNeedsOnlyAQuorumOfFounders(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		c.Restart(0, 1)
		poll.Until(t, "an idle replica shows no lag", func() bool {
			s := spaceOf(t, c.Nodes[0]).Status()
			return s.Leader != 0 && s.RaftIndex > 0 && s.RaftAppliedIndex == s.RaftIndex
		})
		spacePut(t, spaceOf(t, c.Nodes[0]), "k", "early", 0)
		c.Restart(2)
		if kv := spaceGet(t, spaceOf(t, c.Nodes[2]), "k"); string(kv.GetValue()) != "early" {
			t.Errorf("the late founder reads %v", kv)
		}
		poll.Until(t, "the late founder votes", func() bool { return len(c.Nodes[0].Status().Added[0].Voters) == 3 })
	})
}

func TestFlatSaysWhatItWaitsFor(t *testing.T) {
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

// The only member reads without raft. That must end when another can be ahead of it.
func TestSingleMemberReadsNeedAQuorumOnceItGrows(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		first := spaceOf(t, c.Nodes[0])
		spaceGet(t, first, "k")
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

func TestLostFlatStoreIsRebuilt(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		for i := range c.Nodes {
			c.Config(i).MemoryLimit = 128 << 20 // the smallest queues
		}
		c.Restart(0, 1, 2)
		large := strings.Repeat("0123456789abcdef", 10<<20/16)
		follower := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return spaceOf(t, n).Leader() != n.Status().ID })
		spacePut(t, spaceOf(t, c.Nodes[follower]), "k", large, 0)

		c.Stop(follower)
		if err := os.RemoveAll(filepath.Join(c.Config(follower).DataDir, "group-flat")); err != nil {
			t.Fatal(err)
		}
		c.Restart(follower)
		if kv := spaceGet(t, spaceOf(t, c.Nodes[follower]), "k"); !bytes.Equal(kv.GetValue(), []byte(large)) {
			t.Errorf("the rebuilt store has %d bytes", len(kv.GetValue()))
		}
		clustertest.SameHashes(t, c)
	})
}

func TestLeaseKeepsItsTimeThroughAnElection(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		space := spaceOf(t, c.Nodes[0])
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
		spacePut(t, space, "k", "v", long.ID)
		before := left(long.ID)

		leader := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.Status().ID == space.Leader() })
		leader = max(leader, 0)
		c.Stop(leader)
		space = spaceOf(t, c.Nodes[(leader+1)%3])
		if after := left(long.ID); after > before || after < 0 || before >= 999 {
			t.Errorf("%d s were left before the election, and %d s after it", before, after)
		}
		renewed, err := space.LeaseKeepAlive(t.Context(), long.ID, short.ID)
		if err != nil || renewed[0].TTL != 1000 || renewed[1].TTL != 0 || renewed[1].ID != short.ID {
			t.Errorf("renewed %v, %v", renewed, err)
		}
		if _, err := space.LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: long.ID}); err != nil || spaceGet(t, space, "k") != nil {
			t.Errorf("the key outlives its lease: %v", err)
		}
	})
}
