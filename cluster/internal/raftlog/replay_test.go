package raftlog

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/lni/dragonboat/v4"
	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestReplayDropsOnlyTheDataOfSkippedEntries(t *testing.T) {
	f := newBlobFixture(t, formats.Cluster)
	whole := []int{10, replayBytes, 20, replayBytes, 30}
	f.save(1, 1, whole...)
	f.host.replay.replays.Store(uint64(blobShard), replay{last: 3, skipped: func(uint64, int) {}})
	for _, read := range []struct {
		purpose string
		maxSize uint64
		want    []int
	}{
		{"for a follower", maxEntrySize, whole[:2]},
		{"for the replay", applyBytes, []int{0, 0, 0, replayBytes, 30}},
		{"after the replay", applyBytes, whole},
	} {
		entries, err := f.read(read.maxSize)
		must(t, err)
		var sizes []int
		for _, e := range entries {
			sizes = append(sizes, len(e.Cmd))
		}
		if !slices.Equal(sizes, read.want) {
			t.Errorf("a read %s gets the sizes %v, want %v", read.purpose, sizes, read.want)
		}
	}
}

// sizeMachine is a state machine on disk that records the sizes of its entries.
type sizeMachine struct {
	sm.IOnDiskStateMachine
	opensAt          uint64
	skipped, applied []int
}

func (m *sizeMachine) Open(<-chan struct{}) (uint64, error) { return m.opensAt, nil }
func (m *sizeMachine) Sync() error                          { return nil }
func (m *sizeMachine) Close() error                         { return nil }

func (m *sizeMachine) Update(entries []sm.Entry) ([]sm.Entry, error) {
	for i, e := range entries {
		m.applied, entries[i].Result.Value = append(m.applied, len(e.Cmd)), e.Index
	}
	return entries, nil
}

// This test fails if an upgrade of Dragonboat changes applyBytes, or makes it look at the data of a skipped entry.
func TestRestartOfAGroup(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c := testConfig(t.TempDir())
	c.Identity.Groups, c.SnapshotCount = 1, 10_000
	r := c.Identity.StoreReplicas()[0]
	var h *Host
	start := func(m *sizeMachine) {
		c.Applied = func(uint64) uint64 { return m.opensAt }
		h = mustOpen(t, c)
		must(t, h.StartGroup(r, func(*Log) error { return nil }, func(_, _ uint64) sm.IOnDiskStateMachine { return m },
			func(_ uint64, size int) { m.skipped = append(m.skipped, size) }))
	}
	propose := func(size int) (index uint64) {
		var result sm.Result
		var err error
		poll.Until(t, "there is a leader", func() bool {
			result, err = h.raft.SyncPropose(ctx, h.GetNoOPSession(r.Shard), make([]byte, size))
			return !errors.Is(err, dragonboat.ErrShardNotReady)
		})
		must(t, err)
		return result.Value
	}
	start(&sizeMachine{})
	old := propose(1)
	propose(2)
	_, err := h.SyncRequestSnapshot(ctx, r.Shard, dragonboat.SnapshotOption{OverrideCompactionOverhead: true, CompactionIndex: 1})
	must(t, err)
	propose(3)
	m := &sizeMachine{opensAt: propose(4)}
	propose(5)
	must(t, h.Close())

	start(m)
	propose(6)
	if left, _, err := h.log.IterateEntries(nil, 0, r.Shard, 1, old, old+2, math.MaxUint64); err != nil || len(left) > 0 {
		t.Errorf("the entries before the snapshot are still stored: %v, %v", left, err)
	}
	must(t, h.Close())
	if !slices.Equal(m.skipped, []int{3, 4}) || !slices.Equal(m.applied, []int{5, 6}) {
		t.Errorf("skipped %v and applied %v, want [3 4] and [5 6]", m.skipped, m.applied)
	}
}
