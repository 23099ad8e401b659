package raftgroup_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	sm "github.com/lni/dragonboat/v4/statemachine"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/util/strictjson"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/flat"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// member is the only member of a group that holds a v3 store.
type member struct {
	*raftgroup.Group
	store    *v3group.Machine
	proposer *proposal.Proposer[flat.Command, flat.Result]

	published chan int64 // the last revision of each Publish, and -1 for each Restored
	halted    error
}

// newMember returns a member with an empty store, whose replica has not started.
func newMember(t *testing.T, boot uint64, lineage string) *member {
	t.Helper()
	st, err := v3group.Open(store.Options{Dir: t.TempDir(), Groups: 1, History: 100})
	must(t, err)
	t.Cleanup(func() { must(t, st.Close()) })
	return memberOn(st, boot, lineage)
}

// memberOn is newMember for an open store.
func memberOn(st *v3group.Machine, boot uint64, lineage string) *member {
	m := &member{store: st, published: make(chan int64, 1000)}
	machine := raftgroup.Machine[flat.Command, flat.Result]{Store: st, Codec: flat.Codec{}, Apply: st.ApplyEntry}
	machine.Publish = func(results []flat.Result) { m.published <- results[len(results)-1].Revision }
	machine.Restored = func() { m.published <- -1 }
	ignore := prometheus.ObserverFunc(func(float64) {})
	m.Group, m.proposer = raftgroup.New(raftgroup.Config{
		Replica:   replica.New(groupid.Key(0), replica.Config{Self: 1, Timeout: time.Minute, ElectionTimeout: time.Second, Tick: 5 * time.Millisecond}),
		BootCount: boot,
		Lineage:   lineage,
		LogBytes:  1 << 20,
		Halt:      func(err error) error { m.halted = err; return err },
		Latency:   raftgroup.Latency{Proposal: ignore, Apply: ignore, Snapshot: ignore},

		LongAdvances: func() bool { return true },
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
		MemtableBytes: raftlog.MinMemtableBytes,
		Applied:       func(uint64) uint64 { return m.store.Applied() },
		BeforeWrite:   func() {},
		Halt:          func(err error) { t.Error(err) },
		Logger:        zerolog.Nop(),
	})
	must(t, err)
	must(t, errors.Join(host.Verify(), host.StartGroup(id.StoreReplicas()[0], func(*raftlog.Log) error { return nil }, m.NewStateMachine, m.CountSkipped)))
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

func put(lease int64) *pb.PutRequest { return &pb.PutRequest{Key: []byte("k"), Lease: lease} }

func (m *member) do(t *testing.T, op any) (revision int64) {
	applied, err := m.proposer.Do(t.Context(), flat.Command{Op: op})
	if err = errors.Join(err, applied.Outcome.Err); err != nil {
		t.Error(err)
		return 0
	}
	return applied.Outcome.Revision
}

func TestStoreUnderRaft(t *testing.T) {
	dir, m := t.TempDir(), newMember(t, 1, "")
	stop := m.start(t, dir)
	revisions := make([]int64, 50)
	var wg sync.WaitGroup
	for i := range revisions {
		wg.Go(func() { revisions[i] = m.do(t, put(0)) })
	}
	wg.Wait()
	stop()
	if slices.Sort(revisions); revisions[0] != 2 || revisions[49] != 51 || len(slices.Compact(revisions)) != 50 {
		t.Fatalf("not every caller has its own result: %v", revisions)
	}

	m = newMember(t, 2, "") // with an empty store
	defer m.start(t, dir)()
	m.do(t, &pb.LeaseGrantRequest{ID: 1, TTL: 1})
	if revision := m.do(t, put(1)); revision != 52 {
		t.Errorf("after the replay of the log the revision is %d, want 52", revision)
	}
	for revision := range m.published {
		if revision == 53 { // the group clock has ended the lease
			break
		}
	}
}

// No run writes enough for a cut by itself.
func TestLogIsCutDespiteRestarts(t *testing.T) {
	dir, st := t.TempDir(), newMember(t, 1, "").store
	run := func(boot uint64) {
		m := memberOn(st, boot, "")
		defer m.start(t, dir)()
		m.do(t, &pb.PutRequest{Key: []byte("k"), Value: make([]byte, 300<<10)})
		_, last := st.Position()
		poll.Until(t, "the log is within its limit", func() bool {
			_, size, err := m.Host.Tail(m.Shard, last, 0, 0)
			return err == nil && size <= 1<<20
		})
	}
	for boot := range uint64(8) {
		run(boot + 1)
		must(t, st.Flush())
	}
}

// The compaction and the peer port read the log until after it is closed. An unguarded read is a data race,
// or meets a closed Pebble, which panics.
func TestLogIsReadDuringClose(t *testing.T) {
	m := newMember(t, 1, "")
	stop := m.start(t, t.TempDir())
	m.do(t, put(0))
	_, last := m.store.Position()
	var closed atomic.Bool
	var wg sync.WaitGroup
	for name, succeeds := range map[string]func() bool{
		"FirstIndex": func() bool { _, err := m.Host.FirstIndex(m.Shard); return err == nil },
		"Tail":       func() bool { _, _, err := m.Host.Tail(m.Shard, last, 0, 0); return err == nil },
		"Term":       func() bool { _, term, _ := m.Host.Term(m.Shard, last); return term > 0 },
		"SkipEmpty":  func() bool { return m.Host.SkipEmpty(m.Shard, 0, last) > 0 },
	} {
		poll.Until(t, name+" reads the open log", succeeds) // Dragonboat may apply an entry before its reader has it
		wg.Go(func() {
			for !closed.Load() {
				succeeds()
				runtime.Gosched()
			}
			if succeeds() {
				t.Errorf("%s reads a closed log", name)
			}
		})
	}
	stop()
	closed.Store(true)
	wg.Wait()
}

func TestRestoredGroupDropsLogStart(t *testing.T) {
	m := newMember(t, 1, "backup")
	must(t, m.store.StartLineage("backup"))
	defer m.start(t, t.TempDir())()
	must(t, m.DropLogStart(t.Context()))
	if first, err := m.Host.FirstIndex(m.Shard); first <= 1 || m.store.Applied() == 0 {
		t.Errorf("the log begins at %d (%v), and the store is flushed up to %d", first, err, m.store.Applied())
	}
}

// entry returns a log entry that puts a key.
func entry(index uint64) []sm.Entry {
	cmd := flat.Codec{}.Append(nil, flat.Command{Op: put(0)}, envelope.ID{Origin: 2, Boot: 1, Seq: index})
	return []sm.Entry{{Index: index, Cmd: append(binary.AppendUvarint(nil, uint64(len(cmd))), cmd...)}}
}

func TestSnapshotReachesAnotherReplica(t *testing.T) {
	from, to := newMember(t, 1, "").NewStateMachine(0, 0), newMember(t, 1, "")
	_, err := from.Update(entry(3))
	must(t, err)
	prepared, err := from.PrepareSnapshot()
	must(t, err)
	var b bytes.Buffer
	must(t, from.SaveSnapshot(prepared, &b, nil))
	must(t, to.NewStateMachine(0, 0).RecoverFromSnapshot(&b, nil))
	if to.store.Revision() != 2 || to.store.Applied() != 3 || len(to.published) != 1 || <-to.published != -1 {
		t.Errorf("revision %d at entry %d, or the machine was not told", to.store.Revision(), to.store.Applied())
	}
}

func TestEntriesThatHalt(t *testing.T) {
	for name, c := range map[string]struct {
		lineage string
		entries []sm.Entry
		want    error
	}{
		"of another lineage": {"backup", entry(1), raftgroup.ErrOtherLineage},
		"undecodable":        {"", []sm.Entry{{Index: 1, Cmd: []byte{1, 0}}}, strictjson.ErrNotUnderstood},
	} {
		m := newMember(t, 1, c.lineage)
		_, err := m.NewStateMachine(0, 0).Update(c.entries)
		if !errors.Is(err, c.want) || !errors.Is(m.halted, c.want) || m.store.Revision() != 1 || len(m.published) > 0 {
			t.Errorf("%s: error %v, halted by %v, revision %d", name, err, m.halted, m.store.Revision())
		}
	}
}
