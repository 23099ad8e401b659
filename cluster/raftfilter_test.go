package cluster_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Each test in this file fails without a rule of cluster/internal/raftfilter/README.md.

func TestOnlyVoterWaitsForNoElection(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).ElectionTimeout = 5 * time.Second
		begun := time.Now()
		c.Restart(0)
		if mustPut(t, c.Nodes[0], "/k", ""); time.Since(begun) > 2*time.Second {
			t.Errorf("the first write has ended after %v", time.Since(begun))
		}
	})
}

// The target gets TimeoutNow together with the last commit index, so it has entries left to apply.
func TestTransferAmidWritesNeedsOneAttempt(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		letLeadAll(t, c.Nodes[0])
		ctx, stop := context.WithCancel(t.Context())
		var writers sync.WaitGroup
		defer writers.Wait()
		defer stop()
		for i, n := range c.Nodes {
			c.Host(i).SlowDisk(5 * time.Millisecond)
			writers.Go(func() {
				for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
					_, _ = n.Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey("/k")}, 0)
				}
			})
		}
		for i := range 4 {
			time.Sleep(time.Second)
			begun := time.Now()
			if err := c.Nodes[i%2].MoveLeader(ctx, c.Nodes[1-i%2].Status().ID); err != nil || time.Since(begun) > 500*time.Millisecond {
				t.Fatalf("transfer %d has taken %v: %v", i, time.Since(begun), err)
			}
		}
	})
}

// blockingWaker stops the goroutine that applies the log, until the channel is closed.
type blockingWaker chan struct{}

func (w blockingWaker) Wake() { <-w }

// withStalledStore calls f while member 0 leads and member 1 applies no v2 write. Member 1 must then catch up.
func withStalledStore(t *testing.T, c *clustertest.Cluster, f func()) {
	t.Helper()
	letLeadAll(t, c.Nodes[0])
	w, _, err := c.Nodes[1].Watch(t.Context(), watch.Request{Key: store.ParseKey("/stall")})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	stall := make(blockingWaker)
	resume := sync.OnceFunc(func() { close(stall) })
	defer resume()
	if _, err := w.Poll(stall); err != nil {
		t.Fatal(err)
	}
	mustPut(t, c.Nodes[0], "/stall", "")
	f()
	resume()
	clustertest.SameHashes(t, c)
}

// Raft holds each entry in memory until it is applied.
func TestStalledStoreBoundsAFollowersMemory(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		host, shard := nodetest.Space(t, c.Nodes[1]).(*v3group.Group).Group.Host, groupid.Key(0).Shard
		withStalledStore(t, c, func() {
			before, _ := host.Position(shard)
			for range 20 {
				mustPut(t, c.Nodes[0], "/large", strings.Repeat("x", 1<<20))
				time.Sleep(time.Millisecond)
			}
			if now, _ := host.Position(shard); now.Last-before.Last > 16 {
				t.Errorf("the follower holds %d entries of 1 MiB", now.Last-before.Last)
			}
		})
	})
}

// The first value stays below the 8 MiB at which the follower takes no more entries. Both exceed raft's 16 MiB.
func TestStalledStoreStopsNoWrites(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		withStalledStore(t, c, func() {
			for _, size := range []int{7500 << 10, 9500 << 10} {
				mustPut(t, c.Nodes[0], "/large", strings.Repeat("x", size))
				time.Sleep(2 * time.Second) // a follower reports once in an election timeout
			}
			mustPut(t, c.Nodes[0], "/small", "")
		})
	})
}

// The write waits in the queue of a leader whose disk stalls. When the disk is back, raft forwards it to the new leader.
func TestFormerLeadersWriteDoesNotLandLate(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		former := c.Nodes[0]
		letLeadAll(t, former)
		space := nodetest.Space(t, former)
		nodetest.V3Put(t, space, "k", "", 0)
		resume := c.Host(0).StallDisk()
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		go func() { _, _ = space.Put(ctx, &pb.PutRequest{Key: []byte("stalls raft")}) }()
		time.Sleep(100 * time.Millisecond)
		_, _ = former.Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey("/abandoned")}, 0)
		time.Sleep(5 * time.Second)
		mustPut(t, c.Nodes[1], "/later", "")
		resume()
		time.Sleep(time.Second)
		if exists(t, c.Nodes[1], "/abandoned") {
			t.Error("a write has landed long after its caller has left")
		}
	})
}

func TestBrokenSnapshotLeavesNoFile(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, SnapshotCount: 20})
		letLeadAll(t, c.Nodes[0])
		id := c.Nodes[2].Status().ID
		received := func() int64 { return datadir.SnapshotBytes(c.Config(2).DataDir, groupid.Key(0).Shard, id) }
		simtest.Partition([]*simtest.Host{c.Host(2)}, []*simtest.Host{c.Host(0), c.Host(1)})
		for i := range 60 {
			mustPut(t, c.Nodes[0], fmt.Sprint("/k", i), strings.Repeat("x", 150<<10))
		}
		time.Sleep(10 * time.Second)
		simtest.Of(t).Heal()
		c.Host(0).SetLink(c.Host(2), simtest.Link{BytesPerSecond: 1 << 20})
		poll.Until(t, "a part of the snapshot has arrived", func() bool { return received() > 1<<20 })
		c.Stop(1)
		c.Stop(0)
		time.Sleep(10 * time.Second)
		if left := received(); left > 1<<20 {
			t.Errorf("%d bytes are left", left)
		}
	})
}
