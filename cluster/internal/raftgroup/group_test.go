package raftgroup_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	sm "github.com/lni/dragonboat/v4/statemachine"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/catalog"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/raftgroup/counter"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/envelope"
	"github.com/witan-kv/witan/internal/stored"
	"github.com/witan-kv/witan/store"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// member is the only member of a group that holds a counter.
type member struct {
	*raftgroup.Group
	counter  *counter.Store
	proposer *proposal.Proposer[counter.Command, int64]

	published chan int64 // the last sum of each Publish, and -1 for each Restored
	halted    error
}

// newMember returns a member with an empty counter, whose replica has not started.
func newMember(t *testing.T, boot uint64, lineage string) *member {
	t.Helper()
	st, err := counter.Open(store.Options{Dir: t.TempDir()})
	must(t, err)
	m := &member{counter: st, published: make(chan int64, 1000)}
	machine := counter.Machine(st)
	machine.Publish = func(sums []int64) { m.published <- sums[len(sums)-1] }
	machine.Restored = func() { m.published <- -1 }
	ignore := prometheus.ObserverFunc(func(float64) {})
	m.Group, m.proposer = raftgroup.New(raftgroup.Config{
		Replica:   replica.New(catalog.Key(0), replica.Config{Self: 1, Timeout: time.Minute, ElectionTimeout: time.Second, Tick: 5 * time.Millisecond}),
		BootCount: boot,
		Lineage:   lineage,
		LogBytes:  1 << 20,
		Halt:      func(err error) error { m.halted = err; return err },
		Latency:   raftgroup.Latency{Proposal: ignore, Apply: ignore, Snapshot: ignore},
	}, machine)
	return m
}

// start runs the member on the raft log in dir.
func (m *member) start(t *testing.T, dir string) (stop func()) {
	t.Helper()
	id := &datadir.Identity{ClusterID: 1, MemberID: 1, Groups: 1, Members: []datadir.Member{{ID: 1}}}
	host, err := raftlog.Open(raftlog.Config{
		DataDir:       dir,
		Identity:      id,
		Transport:     peer.New(peer.Config{Cluster: 1, Self: 1, Logger: zerolog.Nop()}),
		Listener:      replica.LeaderListener(func(uint64) *replica.Replica { return m.Replica }),
		Timing:        raftlog.NewTiming(10*time.Millisecond, 0),
		MemtableBytes: 1 << 20,
		Applied:       func(uint64) uint64 { return m.counter.Applied() },
		BeforeWrite:   func() {},
		Halt:          func(err error) { t.Error(err) },
		Logger:        zerolog.Nop(),
	})
	must(t, err)
	must(t, errors.Join(host.Verify(), host.StartGroup(id.StoreReplicas()[0], func(*raftlog.Log) error { return nil }, m.NewStateMachine)))
	m.Attach(host)
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { m.Run(ctx, time.Now) })
	return func() {
		cancel()
		wg.Wait()
		must(t, host.Close())
	}
}

func (m *member) do(t *testing.T, cmd counter.Command) (sum int64) {
	applied, err := m.proposer.Do(t.Context(), &cmd)
	if err != nil {
		t.Error(err)
		return 0
	}
	return applied.Outcome
}

func TestCounterUnderRaft(t *testing.T) {
	dir, m := t.TempDir(), newMember(t, 1, "")
	stop := m.start(t, dir)
	sums := make([]int64, 50)
	var wg sync.WaitGroup
	for i := range sums {
		wg.Go(func() { sums[i] = m.do(t, counter.Command{Add: 1}) })
	}
	wg.Wait()
	stop()
	if slices.Sort(sums); sums[0] != 1 || sums[49] != 50 || len(slices.Compact(sums)) != 50 {
		t.Fatalf("not every caller has its own result: %v", sums)
	}

	m = newMember(t, 2, "") // nothing was flushed
	defer m.start(t, dir)()
	if sum := m.do(t, counter.Command{Add: 1, Reset: 1}); sum != 51 {
		t.Errorf("after the replay of the log the sum is %d, want 51", sum)
	}
	for sum := range m.published {
		if sum == 0 { // the group clock has moved
			break
		}
	}
}

func TestRestoredGroupDropsLogStart(t *testing.T) {
	m := newMember(t, 1, "backup")
	must(t, m.counter.StartLineage("backup"))
	defer m.start(t, t.TempDir())()
	must(t, m.DropLogStart(t.Context()))
	if first, err := m.Host.FirstIndex(m.Shard); first <= 1 || m.counter.Applied() == 0 {
		t.Errorf("the log begins at %d (%v), and the store is flushed up to %d", first, err, m.counter.Applied())
	}
}

// entry returns a log entry that adds n.
func entry(index uint64, n int64) []sm.Entry {
	cmd := counter.Codec{}.Append(nil, counter.Command{Add: n}, envelope.ID{Origin: 2, Boot: 1, Seq: index})
	return []sm.Entry{{Index: index, Cmd: append(binary.AppendUvarint(nil, uint64(len(cmd))), cmd...)}}
}

func TestSnapshotReachesAnotherReplica(t *testing.T) {
	from, to := newMember(t, 1, "").NewStateMachine(0, 0), newMember(t, 1, "")
	_, err := from.Update(entry(3, 7))
	must(t, err)
	prepared, err := from.PrepareSnapshot()
	must(t, err)
	var b bytes.Buffer
	must(t, from.SaveSnapshot(prepared, &b, nil))
	must(t, to.NewStateMachine(0, 0).RecoverFromSnapshot(&b, nil))
	if to.counter.Sum() != 7 || to.counter.Applied() != 3 || len(to.published) != 1 || <-to.published != -1 {
		t.Errorf("sum %d at entry %d, or the machine was not told", to.counter.Sum(), to.counter.Applied())
	}
}

func TestEntriesThatHalt(t *testing.T) {
	for name, c := range map[string]struct {
		lineage string
		entries []sm.Entry
		want    error
	}{
		"of another lineage": {"backup", entry(1, 1), raftgroup.ErrOtherLineage},
		"undecodable":        {"", []sm.Entry{{Index: 1, Cmd: []byte{1, 0}}}, stored.ErrNotUnderstood},
	} {
		m := newMember(t, 1, c.lineage)
		_, err := m.NewStateMachine(0, 0).Update(c.entries)
		if !errors.Is(err, c.want) || !errors.Is(m.halted, c.want) || m.counter.Sum() != 0 || len(m.published) > 0 {
			t.Errorf("%s: error %v, halted by %v, sum %d", name, err, m.halted, m.counter.Sum())
		}
	}
}
