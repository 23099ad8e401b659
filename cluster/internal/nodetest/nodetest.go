// Package nodetest has the helpers that the tests of cluster and of the packages below it share.
package nodetest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/store"
)

// AwaitVersion waits until all running members know this cluster version.
func AwaitVersion(t *testing.T, c *clustertest.Cluster, version int) {
	t.Helper()
	poll.Until(t, fmt.Sprint("the cluster has version ", version), func() bool {
		return !slices.ContainsFunc(c.Nodes, func(n *cluster.Node) bool { return n != nil && n.Status().Upgrade.Cluster != version })
	})
}

// AwaitSnapshot waits until member 0 has a snapshot of a shard. Snapshots are taken in the background, so a member
// that is stopped right after its writes may have none.
func AwaitSnapshot(t *testing.T, c *clustertest.Cluster, shard uint64) {
	t.Helper()
	pattern := fmt.Sprintf("*/*/*/snapshot-%d-*/snapshot-*[0-9A-F]/*.gbsnap", shard)
	poll.Until(t, "a snapshot is taken", func() bool {
		files, _ := filepath.Glob(filepath.Join(datadir.RaftDir(c.Config(0).DataDir), pattern))
		return len(files) > 0
	})
}

// RunTwice returns a stopped cluster of one member that has written in each of two runs. PutOldLog can take its
// raft log back to the end of the first.
func RunTwice(t *testing.T) *clustertest.Cluster {
	t.Helper()
	c := clustertest.Start(t, clustertest.Options{})
	writeAndStop := func(times int) {
		for range times {
			if _, err := c.Nodes[0].Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/k"), Value: "v"}, 0); err != nil {
				t.Fatal(err)
			}
		}
		c.Stop(0)
	}
	writeAndStop(1)
	dir := c.Config(0).DataDir
	if err := os.CopyFS(oldLog(dir), os.DirFS(datadir.RaftDir(dir))); err != nil {
		t.Fatal(err)
	}
	c.Restart(0)
	writeAndStop(20)
	return c
}

// PutOldLog leaves the data directory of RunTwice with a raft log that is behind the store.
func PutOldLog(t *testing.T, dir string) {
	t.Helper()
	if err := errors.Join(os.RemoveAll(datadir.RaftDir(dir)), os.Rename(oldLog(dir), datadir.RaftDir(dir))); err != nil {
		t.Fatal(err)
	}
}

func oldLog(dir string) string { return filepath.Join(dir, "..", "old") }
