package cluster_test

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/groupset"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// putMegabytes writes incompressible values to so many v3 keys in turn, five in a second.
func putMegabytes(t *testing.T, n *cluster.Node, megabytes, keys int) {
	t.Helper()
	value := make([]byte, 1<<20)
	for i := range megabytes {
		_, _ = rand.Read(value)
		nodetest.V3Put(t, nodetest.Space(t, n), fmt.Sprint(i%keys), string(value), 0)
		time.Sleep(200 * time.Millisecond)
	}
}

// startWithLearner returns a cluster whose member 0 leads, and has a disk of that size and this log.
func startWithLearner(t *testing.T, voters int, size int64) (*clustertest.Cluster, *simtest.Log) {
	t.Helper()
	c := clustertest.Prepare(t, clustertest.Options{Members: voters, SnapshotCount: 10})
	simtest.NewDisk(t, c.Config(0).DataDir, size)
	log := nodetest.KeepLog(c, 0)
	c.Restart([]int{0, 1, 2}[:voters]...)
	nodetest.V3Get(t, nodetest.Space(t, c.Nodes[c.JoinLearner(0)]), "k")
	letLeadAll(t, c.Nodes[0])
	return c, log
}

// beginSlowSnapshot cuts members off until they need a snapshot. The last of them then gets it slowly.
func beginSlowSnapshot(t *testing.T, c *clustertest.Cluster, log *simtest.Log, behind ...int) {
	t.Helper()
	for _, i := range behind {
		c.Host(0).SetLink(c.Host(i), simtest.Link{Cut: true})
		c.Host(i).SetLink(c.Host(0), simtest.Link{Cut: true})
	}
	time.Sleep(10 * time.Second)
	putMegabytes(t, c.Nodes[0], 20, 20) // more than Dragonboat buffers
	time.Sleep(10 * time.Second)        // and none of it is left in a queue
	slow := c.Host(behind[len(behind)-1])
	c.Host(0).SetLink(slow, simtest.Link{BytesPerSecond: 20 << 10})
	slow.SetLink(c.Host(0), simtest.Link{})
	poll.Until(t, "the transfer has begun", func() bool { return len(log.With("a snapshot transfer begins", `"send"`, `"flat"`)) > 0 })
}

func TestSlowReceiverIsGivenUp(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, log := startWithLearner(t, 1, 384<<20)
		beginSlowSnapshot(t, c, log, 1)
		putMegabytes(t, c.Nodes[0], 130, 1)
		if gaveUp, begun := log.With("a snapshot was given up", `"disk"`), log.With("a snapshot transfer begins", `"send"`, `"flat"`); len(gaveUp) != 1 || len(begun) != 1 {
			t.Errorf("want one transfer, and then a pause: %v", log.With("snapshot"))
		}
		simtest.Of(t).Heal()
		time.Sleep(30 * time.Second)
		clustertest.SameHashes(t, c)
	})
}

func TestSlowLearnerYieldsToAVoterThatTheQuorumNeeds(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, log := startWithLearner(t, 3, 8<<30)
		beginSlowSnapshot(t, c, log, 2, 3)
		c.Host(0).SetLink(c.Host(2), simtest.Link{})
		c.Host(2).SetLink(c.Host(0), simtest.Link{})
		time.Sleep(10 * time.Second)
		c.Stop(1)
		time.Sleep(15 * time.Second)
		nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), "k", "", 0)
	})
}

// stalledClient takes nothing until it is closed.
type stalledClient chan struct{}

func (c stalledClient) Write(p []byte) (int, error)        { <-c; return len(p), nil }
func (c stalledClient) Begin(*pb.RangeResponse, int) error { return nil }
func (c stalledClient) Keys([]*mvccpb.KeyValue) error      { <-c; return nil }

func TestSlowClientIsGivenUpOnlyForTheDisk(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for size, givenUp := range map[int64]bool{192 << 20: true, 8 << 30: false} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{})
				simtest.NewDisk(t, c.Config(0).DataDir, size)
				c.Restart(0)
				n, client := c.Nodes[0], make(stalledClient)
				putMegabytes(t, n, 8, 8)
				backup, err := n.OpenBackup(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				defer backup.Close()
				space, errs := nodetest.Space(t, n), make(chan error)
				go func() { errs <- backup.WriteTo(client, nil) }()
				go func() {
					errs <- space.RangeInParts(t.Context(), &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}, client)
				}()
				for i := range 5 {
					mustPut(t, n, fmt.Sprint("/d/", i), strings.Repeat("x", 40<<10))
				}
				listing, err := n.Get(t.Context(), cluster.Read{Key: store.ParseKey("/d")})
				if err != nil {
					t.Fatal(err)
				}
				defer listing.Tree.Close()
				go func() {
					_, _ = listing.Tree.Next()
					<-client
					_, err := clustertest.ReadAll(listing.Tree)
					errs <- err
				}()
				putMegabytes(t, n, 50, 1)
				close(client)
				for range 3 {
					if err := <-errs; (err != nil) != givenUp || givenUp && !strings.Contains(err.Error(), groupset.ErrSlowReader.Error()) {
						t.Errorf("the reader has ended with %v", err)
					}
				}
			})
		})
	}
}

func TestStartReclaimsBeforeItRefuses(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		putMegabytes(t, c.Nodes[0], 80, 1) // they stay in the raft log
		c.Stop(0)
		c.Stop(1)
		const large, free = 8 << 30, 9 << 20
		dir := c.Config(0).DataDir
		simtest.NewDisk(t, dir, large-simtest.NewDisk(t, dir, large).Free()+free)
		log := nodetest.KeepLog(c, 0)
		c.Restart(0, 1)
		if clustertest.SameHashes(t, c); len(log.With("the disk was too full to start")) != 1 {
			t.Errorf("it has not reclaimed: %v", log.With("disk"))
		}

		c.Stop(0)
		simtest.NewDisk(t, dir, large).Leave(free) // by the files of others
		if _, err := cluster.Open(t.Context(), *c.Config(0)); err == nil || !strings.Contains(err.Error(), "free at least") {
			t.Errorf("a start on a disk that stays full: %v", err)
		}
	})
}
