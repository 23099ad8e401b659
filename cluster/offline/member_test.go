package offline_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustPut(t *testing.T, n *cluster.Node, key, value string) cluster.Answer {
	t.Helper()
	a, err := n.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey(key), Value: value}, 0)
	must(t, err)
	return a
}

// After a crash a store is behind its log. Offline replay must reach the same state as a replica.
func TestReplayMatchesReplica(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		c.Stop(0)
		old := c.CopyData(0)
		c.Restart(0)
		for i := range 20 {
			mustPut(t, c.Nodes[0], fmt.Sprint("/k", i), "v")
		}
		c.Stop(0)
		checkRecoveryWithOldStore(t, c.Config(0).Offline(), old)
	})
}

// A member may crash after it has received a snapshot and before its store has installed it.
func TestReplayInstallsSnapshot(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, SnapshotCount: 10})
		c.Stop(2)
		c.Config(2).SnapshotCount = 1 << 20 // it keeps the received snapshot
		cfg := c.Config(2).Offline()
		old := c.CopyData(2)
		var files []string
		poll.Until(t, "the member needs a snapshot to catch up", func() bool {
			for i := range 50 {
				mustPut(t, c.Nodes[0], fmt.Sprint("/k", i), "v")
			}
			c.Restart(2)
			c.Stop(2)
			files, _ = filepath.Glob(filepath.Join(cfg.DataDir, "raft/*/*/*/snapshot-2-*/*/*.gbsnap"))
			return len(files) > 0
		})
		// Dragonboat empties a snapshot file after it is installed. Put the store back into it.
		st, err := store.Open(store.Options{Dir: filepath.Join(cfg.DataDir, "group-0"), Groups: 1})
		must(t, err)
		snap, err := st.Snapshot()
		must(t, err)
		data := bytes.NewBuffer(make([]byte, 16)) // an empty session table
		must(t, snap.WriteTo(data, nil))
		snap.Close()
		must(t, st.Close())
		block := binary.BigEndian.AppendUint32(data.Bytes(), crc32.ChecksumIEEE(data.Bytes()))
		length := binary.LittleEndian.AppendUint64(nil, uint64(len(block)))
		for _, path := range files {
			b, err := os.ReadFile(path)
			must(t, err)
			header, magic := b[:1024], b[len(b)-8:]
			must(t, os.WriteFile(path, slices.Concat(header, block, length, magic), 0o600))
		}
		c.MoveData(2) // the raft log still has the snapshot's old path
		checkRecoveryWithOldStore(t, c.Config(2).Offline(), old)
	})
}

// checkRecoveryWithOldStore replaces a member's store by the one in the data directory old, and
// checks that VerifyDir accepts it and Recover brings it up to date.
func checkRecoveryWithOldStore(t *testing.T, cfg offline.Config, old string) {
	t.Helper()
	o := store.Options{Dir: filepath.Join(cfg.DataDir, "group-0"), Groups: 1}
	want, err := store.Verify(o)
	must(t, err)
	must(t, os.RemoveAll(o.Dir))
	must(t, os.Rename(filepath.Join(old, "group-0"), o.Dir))
	_, err = offline.VerifyDir(cfg)
	must(t, err)
	_, err = offline.Recover(t.Context(), cfg)
	must(t, err)
	got, err := store.Verify(o)
	must(t, err)
	if got.Nodes != want.Nodes || got.Hash != want.Hash {
		t.Errorf("recovered %+v, want the nodes and the hash of %+v", got, want)
	}
}
