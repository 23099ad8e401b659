package raftlog

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/lni/dragonboat/v4"
	sm "github.com/lni/dragonboat/v4/statemachine"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// testConfig configures the only member of a cluster.
func testConfig(dir string) Config {
	return Config{
		DataDir:       dir,
		Identity:      &datadir.Identity{ClusterID: 1, MemberID: 1, Members: []datadir.Member{{ID: 1}}},
		Timing:        NewTiming(10*time.Millisecond, 0),
		MemtableBytes: MinMemtableBytes,
		BeforeWrite:   func() {},
		Halt:          func(err error) { panic(err) },
		Logger:        zerolog.Nop(),
	}
}

func mustOpen(t *testing.T, c Config) *Host {
	t.Helper()
	c.Transport = peer.New(peer.Config{Cluster: 1, Self: 1, Logger: c.Logger})
	h, err := Open(c)
	must(t, err)
	must(t, h.Verify())
	return h
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fixedState is a state machine that always writes the same snapshot.
type fixedState struct {
	sm.IStateMachine
	snapshot []byte
}

func (fixedState) Update(sm.Entry) (sm.Result, error) { return sm.Result{}, nil }
func (fixedState) Close() error                       { return nil }

func (s fixedState) SaveSnapshot(w io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	_, err := w.Write(s.snapshot)
	return err
}

// Log decodes Dragonboat's private formats. This test fails if an upgrade changes them.
func TestLogReadsWhatDragonboatWrote(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c := testConfig(t.TempDir())
	state := bytes.Repeat([]byte("12345"), snapshotBlock/2) // two and a half blocks
	h := mustOpen(t, c)
	must(t, h.StartMetaGroup(func(_, _ uint64) sm.IStateMachine { return fixedState{snapshot: state} }))
	propose := func(data string) {
		var err error
		poll.Until(t, "there is a leader", func() bool {
			_, err = h.raft.SyncPropose(ctx, h.GetNoOPSession(groupid.MetaShard), []byte(data))
			return !errors.Is(err, dragonboat.ErrShardNotReady)
		})
		must(t, err)
	}
	propose("before")
	index, err := h.SyncRequestSnapshot(ctx, groupid.MetaShard, dragonboat.SnapshotOption{})
	must(t, err)
	want := []string{"a", "", "b"}
	for _, data := range want {
		propose(data)
	}
	must(t, h.Close())

	h = mustOpen(t, c)
	defer h.Close()
	l, err := h.ReadLog(h.cfg.Identity.MetaReplica())
	must(t, err)
	if l.First != index+1 || l.Last != index+3 || l.Commit != l.Last {
		t.Errorf("entries %d to %d, commit %d; want three committed ones after %d", l.First, l.Last, l.Commit, index)
	}
	var got []string
	must(t, l.Scan(0, math.MaxUint64, func(_ uint64, data []byte) error {
		got = append(got, string(data))
		return nil
	}))
	if !slices.Equal(got, want) {
		t.Errorf("proposals %q, want %q", got, want)
	}
	must(t, l.ReadSnapshot(func(r io.Reader) error {
		b, err := io.ReadAll(r)
		if !bytes.Equal(b, state) {
			t.Errorf("the snapshot differs: %d bytes, want %d", len(b), len(state))
		}
		return err
	}))

	path := l.snapshot.Filepath
	file, err := os.ReadFile(path)
	must(t, err)
	for _, at := range []int{10, snapshotHeader, len(file) / 2, len(file) - snapshotTail - 1, len(file) - snapshotTail, len(file) - 1} {
		file[at] ^= 1
		must(t, os.WriteFile(path, file, 0o600))
		file[at] ^= 1
		if err := h.Verify(); !errors.Is(err, errSnapshotDamaged) {
			t.Errorf("a flipped bit in byte %d: %v", at, err)
		}
	}
}
