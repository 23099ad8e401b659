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
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// laggard is a cluster that member 1 leads, and whose member 2 falls behind.
type laggard struct {
	*clustertest.Cluster
	t   *testing.T
	log *simtest.Log // of the leader
}

func startLaggard(t *testing.T, groups int, learner bool) laggard {
	o := clustertest.Options{Members: 3, Groups: groups, SnapshotCount: 20}
	if learner {
		o.Members = 2
	}
	c := clustertest.Prepare(t, o)
	log := nodetest.KeepLog(c, 1)
	if c.Restart([]int{0, 1, 2}[:o.Members]...); learner {
		c.JoinLearner(0)
	}
	nodetest.V3Get(t, nodetest.Space(t, c.Nodes[2]), "k")
	letLeadAll(t, c.Nodes[1])
	// Member 0's vote is enough to win. A leader keeps its log only for a member that has responded to it.
	time.Sleep(time.Second)
	return laggard{c, t, log}
}

// fill writes a megabyte to each API.
func (c laggard) fill() {
	value := strings.Repeat("x", 20<<10)
	for i := range 50 {
		mustPut(c.t, c.Nodes[1], fmt.Sprint("/d/", i), value)
		nodetest.V3Put(c.t, nodetest.Space(c.t, c.Nodes[1]), fmt.Sprint(i), value, 0)
	}
}

// throttle makes a megabyte take member 2 as long as 40 writes of amidWrites.
func (c laggard) throttle() {
	for i := range 2 {
		c.Host(i).SetLink(c.Host(2), simtest.Link{BytesPerSecond: 512 << 10})
	}
}

// amidWrites calls f while both APIs are written to, and then compares the members.
func (c laggard) amidWrites(f func()) {
	ctx, stop := context.WithCancel(c.t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	leader, space := c.Nodes[1], nodetest.Space(c.t, c.Nodes[1])
	writer.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			_, _ = leader.Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey("/d/hot")}, 0)
			_, _ = space.Put(ctx, &pb.PutRequest{Key: []byte("hot")})
		}
	})
	f()
	stop()
	clustertest.SameHashes(c.t, c.Cluster)
}

func (c laggard) expectSnapshots(want int) {
	c.t.Helper()
	if sent := c.log.With("a snapshot transfer begins", `"send"`); len(sent) != want {
		c.t.Errorf("the leader has sent %d snapshots, want %d: %v", len(sent), want, sent)
	}
}

func TestOneSnapshotIsEnoughAmidWrites(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for name, groups := range map[string]int{"voter": 1, "learner": 4} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := startLaggard(t, groups, name == "learner")
				c.Stop(2)
				time.Sleep(10 * time.Second) // the leaders are spread
				c.fill()
				c.throttle()
				log := nodetest.KeepLog(c.Cluster, 2)
				c.amidWrites(func() { c.Restart(2) })
				for _, step := range []string{`"receive"`, `"install"`} {
					if ended := log.With("a snapshot transfer has ended", step, `"complete":true`); len(ended) != 2 {
						t.Errorf("want one snapshot for each API: %v; the leader says %v", ended, c.log.With("snapshot"))
					}
				}
			})
		})
	}
}

func TestSlowFollowerNeedsNoSnapshot(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLaggard(t, 1, false)
		c.amidWrites(func() {
			// It misses entries, but not for so long that it counts as dead.
			simtest.Partition([]*simtest.Host{c.Host(2)}, []*simtest.Host{c.Host(0), c.Host(1)})
			time.Sleep(4 * time.Second)
			simtest.Of(t).Heal()
			c.throttle()
			c.fill()
			time.Sleep(10 * time.Second)
		})
		c.expectSnapshots(0)
	})
}

// The store comes from member 0, which does not lead.
func TestFetchedStoreNeedsNoSnapshot(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLaggard(t, 1, false)
		c.fill()
		clustertest.SameHashes(t, c.Cluster)
		c.Stop(2)
		corruptTables(t, c.Cluster, 2, 0)
		c.throttle()
		log := nodetest.KeepLog(c.Cluster, 2)
		c.amidWrites(func() { c.Restart(2) })
		if ended := log.With("a snapshot transfer has ended"); len(ended) != 1 || len(log.With(`"complete":true`)) != 1 {
			t.Errorf("want only the fetched store: %v", ended)
		}
	})
}

// Any voter may be the leader by the time the snapshot is installed.
func TestFollowerKeepsItsLogForAReceiver(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLaggard(t, 1, false)
		c.Stop(2)
		for i := range 50 { // three chunks
			nodetest.V3Put(t, nodetest.Space(t, c.Nodes[1]), fmt.Sprint(i), strings.Repeat("x", 120<<10), 0)
		}
		time.Sleep(10 * time.Second)
		c.Host(1).SetLink(c.Host(2), simtest.Link{BytesPerSecond: 1 << 20})
		c.Restart(2)
		g := nodetest.Space(t, c.Nodes[0]).(*v3group.Group).Group
		_, needed := g.Store.Position()
		c.fill()
		for _, kept := range []bool{true, false} {
			time.Sleep(40 * time.Second)
			if first, err := g.Host.FirstIndex(g.Shard); err != nil || (first <= needed) != kept {
				t.Errorf("kept should be %v: the log begins at %d, and the snapshot was at %d: %v", kept, first, needed, err)
			}
		}
	})
}

func TestLogIsKeptDuringAnElection(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLaggard(t, 1, false)
		g := nodetest.Space(t, c.Nodes[1]).(*v3group.Group).Group
		nodetest.V3Put(t, nodetest.Space(t, c.Nodes[2]), "k", "", 0)
		time.Sleep(time.Second) // all have acknowledged it
		_, needed := g.Store.Position()
		c.Host(1).SetLink(c.Host(2), simtest.Link{BytesPerSecond: 1 << 10})
		c.fill()
		simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
		poll.Until(t, "the leader has stepped down", func() bool { return !g.IsLeader() })
		time.Sleep(2 * time.Second)
		if first, err := g.Host.FirstIndex(g.Shard); err != nil || first > needed+5 {
			t.Errorf("the log begins at %d, and member 2 is at about %d: %v", first, needed, err)
		}
	})
}

func TestBrokenTransferKeepsNoLog(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startLaggard(t, 1, false)
		cutOff := func() { simtest.Partition([]*simtest.Host{c.Host(2)}, []*simtest.Host{c.Host(0), c.Host(1)}) }
		cutOff()
		c.fill()
		time.Sleep(10 * time.Second)
		simtest.Of(t).Heal()
		c.throttle()
		poll.Until(t, "both transfers have begun", func() bool { return len(c.log.With("a snapshot transfer begins")) == 2 })
		cutOff()
		c.fill()
		time.Sleep(2 * time.Minute)
		g := nodetest.Space(t, c.Nodes[1]).(*v3group.Group).Group
		_, applied := g.Store.Position()
		if first, err := g.Host.FirstIndex(g.Shard); err != nil || first+30 < applied {
			t.Errorf("the log has the entries %d to %d: %v", first, applied, err)
		}
	})
}
