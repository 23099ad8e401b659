package cluster_test

import (
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// A blob costs a second fsync.
func TestOnlyVeryLargeWritesBecomeBlobs(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 1})
		nodetest.AwaitVersion(t, c, formats.Cluster)
		space := nodetest.Space(t, c.Nodes[0])
		c.Host(0).SlowDisk(5 * time.Millisecond)
		for _, load := range []struct{ writers, size, files int }{{200, 10_000, 0}, {1, 400_000, 0}, {1, 600_000, 1}} {
			var wg sync.WaitGroup
			for range load.writers {
				wg.Go(func() {
					if _, err := space.Put(t.Context(), &pb.PutRequest{Key: []byte("k"), Value: make([]byte, load.size)}); err != nil {
						t.Error(err)
					}
				})
			}
			wg.Wait()
			if files, _ := filepath.Glob(filepath.Join(c.Config(0).DataDir, "raft", "*.blob")); len(files) != load.files {
				t.Fatalf("%+v: the blob files are %q", load, files)
			}
		}
	})
}

// The leader has dropped the data of these entries while it replayed its log.
func TestRestartedLeaderSendsWholeEntries(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		nodetest.V3Get(t, nodetest.Space(t, c.Nodes[2]), "k")
		c.Stop(2)
		time.Sleep(10 * time.Second)
		for _, size := range []int{10, 600_000, 40_000} {
			mustPut(t, c.Nodes[0], "/k", strings.Repeat("v", size))
			nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), "k", strings.Repeat("v", size), 0)
		}
		c.Stop(0)
		c.Stop(1)
		c.Restart(0, 1, 2)
		clustertest.SameHashes(t, c)
	})
}
