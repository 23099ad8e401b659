package raftlog

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/sstable"
	"github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestNewTiming(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		heartbeat, election time.Duration
		want                Timing
	}{
		{100 * ms, 1000 * ms, Timing{100 * ms, 1, 11}},
		{100 * ms, 5000 * ms, Timing{100 * ms, 1, 51}},
		{100 * ms, 500 * ms, Timing{50 * ms, 2, 11}},
		{15 * ms, 0, Timing{7 * ms, 2, 16}},
		{ms, 5 * ms, Timing{ms, 1, 101}},
	} {
		if got := NewTiming(c.heartbeat, c.election); got != c.want {
			t.Errorf("NewTiming(%v, %v) = %+v, want %+v", c.heartbeat, c.election, got, c.want)
		}
	}
}

// One process writes tables in several bubbles and in real time. Whether a second block in a bubble ends the
// process depends on the garbage collector, so the test counts blocks.
func TestTablesHaveOneBlockOnlyInSimulatedTime(t *testing.T) {
	var first, second uint64
	simtest.Run(t, func(t *testing.T) { first = writeTables(t) })
	simtest.Run(t, func(t *testing.T) { second = writeTables(t) })
	if outside := writeTables(t); first != 1 || second != 1 || outside < 2 {
		t.Errorf("tables have up to %d and %d blocks in two bubbles and %d in real time, want 1, 1 and more", first, second, outside)
	}
}

// writeTables fills several memtables of a new log, and returns the most data blocks that one of its tables has.
func writeTables(t *testing.T) (blocks uint64) {
	t.Helper()
	c := testConfig(t.TempDir())
	h := mustOpen(t, c)
	for i := range uint64(32) {
		entries := []raftpb.Entry{{Term: 1, Index: i + 1, Cmd: make([]byte, c.memtableSize()/10)}}
		must(t, h.log.SaveRaftState([]raftpb.Update{{ShardID: groupid.MetaShard, ReplicaID: 1, EntriesToSave: entries}}, 1))
	}
	must(t, h.Close())
	must(t, mustOpen(t, c).Close()) // a start flushes the write-ahead log
	must(t, filepath.WalkDir(c.DataDir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".sst" {
			return err
		}
		file, err := os.Open(path)
		must(t, err)
		table, err := sstable.NewReader(file, sstable.ReaderOptions{})
		must(t, err)
		blocks = max(blocks, table.Properties.NumDataBlocks)
		return table.Close()
	}))
	return blocks
}
