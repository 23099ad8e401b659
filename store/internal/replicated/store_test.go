package replicated_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/replicated"
	"github.com/witan-kv/witan/store/internal/snapshot"
	"github.com/witan-kv/witan/store/internal/wire"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// options are those of a small store that flushes only when it is told to.
func options(t *testing.T) replicated.Options {
	return replicated.Options{Dir: filepath.Join(t.TempDir(), "store"), Groups: 1, FlushInterval: time.Hour, MemoryBytes: 16 << 20}
}

func open(t *testing.T, o replicated.Options) counters {
	t.Helper()
	c := newCounters(o)
	must(t, c.Open())
	t.Cleanup(func() { _ = c.Close() }) // some tests make it fail
	return c
}

// logEntry returns the command at a raft index. Every fifth is a second copy of the one before it.
func logEntry(raftIndex uint64) add {
	seq := raftIndex
	if seq%5 == 0 {
		seq--
	}
	return add{
		ID:    envelope.ID{Origin: 7, Boot: 1, Seq: seq, Settled: max(seq, 3) - 3},
		names: []string{fmt.Sprint("a\x00\xff", seq%7), fmt.Sprint("b//", seq%3)},
		n:     int64(seq%4) - 1,
	}
}

// replay applies the log up to last, from where c is.
func replay(t *testing.T, c counters, last uint64) {
	t.Helper()
	for i := c.Engine.Head().RaftIndex + 1; i <= last; i++ {
		_, err := c.applyEntry(i, logEntry(i))
		must(t, err)
	}
}

func list(t *testing.T, c counters, at uint64) map[string]string {
	t.Helper()
	all, err := c.list(at)
	must(t, err)
	return all
}

func snapshotOf(t *testing.T, c counters) io.Reader {
	t.Helper()
	snap, err := c.Snapshot()
	must(t, err)
	defer snap.Close()
	var b bytes.Buffer
	must(t, snap.WriteTo(&b, nil))
	return &b
}

// tear ends c as a power cut during a flush would, and opens it again.
func tear(t *testing.T, c counters, o replicated.Options) counters {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	must(t, c.Engine.SimulatePowerCut(func() bool { return random.IntN(4) > 0 }))
	if c.Close() == nil {
		t.Fatal("Close does not report the failure")
	}
	return open(t, o)
}

// Each replica is interrupted after an entry whose second copy comes next.
func TestReplicasAgree(t *testing.T) {
	const flushed, interrupted, last = 49, 99, 150
	want := open(t, options(t))
	replay(t, want, last)
	if h := want.Engine.Head(); h.Frontier != last-last/5 || h.Oldest != h.Frontier-keptEvents+1 || len(list(t, want, now)) == 0 {
		t.Fatalf("%d entries, of which every fifth is a duplicate, give %+v", last, h)
	}
	for name, c := range map[string]struct {
		applied   uint64
		interrupt func(*testing.T, counters, replicated.Options) counters
	}{
		"reopened": {interrupted, func(t *testing.T, c counters, o replicated.Options) counters {
			must(t, c.Close())
			return open(t, o)
		}},
		"crashed": {flushed, tear},
		"sent as a snapshot": {interrupted, func(t *testing.T, c counters, _ replicated.Options) counters {
			other := open(t, options(t))
			replay(t, other, 10)
			must(t, other.Restore(snapshotOf(t, c), nil))
			return other
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := options(t)
			got := open(t, o)
			replay(t, got, flushed)
			must(t, got.Engine.Sync())
			replay(t, got, interrupted)
			if got = c.interrupt(t, got, o); got.Applied() != c.applied {
				t.Errorf("the log continues after %d, want %d", got.Applied(), c.applied)
			}
			replay(t, got, last)
			if got.Engine.Head() != want.Engine.Head() {
				t.Errorf("head %+v, want %+v", got.Engine.Head(), want.Engine.Head())
			}
			for _, at := range []uint64{20, 60, now} {
				if got, want := list(t, got, at), list(t, want, at); !maps.Equal(got, want) {
					t.Errorf("at %d: %q, want %q", at, got, want)
				}
			}
		})
	}
}

func TestDuplicates(t *testing.T) {
	t.Parallel()
	c := open(t, options(t))
	one := func(origin, boot, seq, settled uint64) add {
		return add{envelope.ID{Origin: origin, Boot: boot, Seq: seq, Settled: settled}, []string{"x"}, 1}
	}
	got, err := c.applyEntry(1,
		one(7, 1, 2, 0),
		one(7, 1, 1, 0), // overtaken
		one(7, 1, 2, 0), // sent again
		one(8, 1, 2, 0), // of another member
		one(7, 1, 4, 3),
		one(7, 1, 3, 0), // settled
		one(7, 2, 1, 0), // after a restart
		one(7, 1, 5, 0), // from before it
	)
	must(t, err)
	if want := []uint64{1, 2, 1, 3, 4, 0, 5, 0}; !slices.Equal(got, want) || list(t, c, now)["x"] != "5" {
		t.Errorf("indexes %v, want %v; counters %v", got, want, list(t, c, now))
	}
	if _, err := c.applyEntry(1, one(7, 2, 2, 0)); err == nil || c.Engine.Err() == nil {
		t.Errorf("an entry is applied twice: %v", err)
	}
}

func TestDigestTellsDifferences(t *testing.T) {
	seen := map[uint64]string{}
	for name, c := range map[string]struct {
		bounds   mvcc.Bounds
		mutation mvcc.Mutation
		clock    int64
	}{
		"nothing":    {},
		"raft index": {bounds: mvcc.Bounds{RaftIndex: 1}},
		"frontier":   {bounds: mvcc.Bounds{Frontier: 1}},
		"clock":      {clock: 1},
		"key":        {mutation: mvcc.Mutation{Key: "a"}},
		"value":      {mutation: mvcc.Mutation{Version: mvcc.Version{Value: "a"}}},
		"index":      {mutation: mvcc.Mutation{Version: mvcc.Version{Index: 1}}},
		"tombstone":  {mutation: mvcc.Mutation{Version: mvcc.Version{Tombstone: true}}},
	} {
		h := replicated.Head{Bounds: c.bounds}
		new(replicated.Digest).Commit(&h, []mvcc.Mutation{c.mutation}, c.clock)
		if twin, ok := seen[h.Hash]; ok {
			t.Errorf("%s and %s have the same hash", name, twin)
		}
		seen[h.Hash] = name
	}
}

func TestMachinesRejectEachOther(t *testing.T) {
	t.Parallel()
	o := options(t)
	tree, err := store.Open(store.Options{Dir: o.Dir, Groups: 1, MemoryBytes: o.MemoryBytes})
	must(t, err)
	defer tree.Close()
	c := open(t, options(t))
	replay(t, c, 3)
	if err := tree.Restore(snapshotOf(t, c), nil); !errors.Is(err, snapshot.ErrInvalid) {
		t.Errorf("the tree restores counters: %v", err)
	}
	must(t, tree.Close())
	if err := newCounters(o).Open(); !errors.Is(err, replicated.ErrDamaged) {
		t.Errorf("the counters open a tree: %v", err)
	}
}

func TestDamagedStoreIsRebuilt(t *testing.T) {
	t.Parallel()
	o := options(t)
	c, peer := open(t, o), open(t, options(t))
	replay(t, peer, 20)
	replay(t, c, 10)
	h := c.Engine.Head()
	h.Frontier++
	c.WriteLock.Lock()
	c.Engine.Publish([]mvcc.Mutation{{Key: counterKey(logEntry(11).names[0]), Version: mvcc.Version{Index: h.Frontier, Value: "no number"}}}, h)
	c.WriteLock.Unlock()
	if _, err := c.applyEntry(11, logEntry(11)); !errors.Is(err, wire.ErrMalformed) {
		t.Fatalf("applied: %v", err)
	}
	<-c.Engine.Failed()
	_ = c.Close() // reports the failure again
	if err := newCounters(o).Open(); !errors.Is(err, replicated.ErrDamaged) {
		t.Fatalf("opened: %v", err)
	}

	must(t, replicated.Quarantine(o.Dir))
	o.Rebuild = true
	c = open(t, o)
	must(t, errors.Join(c.Restore(snapshotOf(t, peer), nil), c.ClearCorrupt(), c.Close()))
	o.Rebuild = false
	if c = open(t, o); c.Engine.Head() != peer.Engine.Head() {
		t.Errorf("head %+v, want %+v", c.Engine.Head(), peer.Engine.Head())
	}
}

// A new log does not overwrite the versions of a torn flush, so they must go.
func TestNewLineageForgetsTornFlush(t *testing.T) {
	t.Parallel()
	o := options(t)
	c := open(t, o)
	replay(t, c, 3)
	must(t, c.Engine.Sync())
	want := list(t, c, now)
	replay(t, c, 50)
	c = tear(t, c, o)
	must(t, c.StartLineage("survivor"))
	for i := uint64(1); i <= 50; i++ {
		_, err := c.applyEntry(i, add{envelope.ID{Origin: 9, Boot: 1, Seq: i}, []string{"new"}, 1})
		must(t, err)
	}
	must(t, c.Close())
	c, want["new"] = open(t, o), "50"
	if got := list(t, c, now); !maps.Equal(got, want) || c.Lineage() != "survivor" {
		t.Errorf("lineage %q has %q, want %q", c.Lineage(), got, want)
	}
}

func TestReclaimDropsOnlyHistory(t *testing.T) {
	t.Parallel()
	c := open(t, options(t))
	replay(t, c, 100)
	hash, want := c.Engine.Head().Hash, list(t, c, 30)
	dropped, err := c.Reclaim(replicated.ReclaimOptions{MaxIndex: 30})
	if must(t, err); dropped != 30 || c.Engine.Head().Hash != hash || !maps.Equal(list(t, c, 30), want) {
		t.Errorf("%d events dropped; head %+v, hash before %d", dropped, c.Engine.Head(), hash)
	}
	if _, err := c.list(29); !errors.Is(err, mvcc.ErrCompacted) {
		t.Errorf("read before the history: %v", err)
	}
}

func TestLoadAndInspect(t *testing.T) {
	t.Parallel()
	o := options(t)
	c := newCounters(o)
	loader, err := replicated.NewLoader(o)
	must(t, err)
	must(t, loader.Add(mvcc.Mutation{Key: counterKey("x"), Version: mvcc.Version{Index: 4, Value: "12"}}))
	loaded := replicated.Checkpoint[countersHead]{Groups: 1}
	loaded.Head.Frontier, loaded.Head.LoadedAt, loaded.Head.Lineage = 9, 9, "backup"
	must(t, loader.Finish(nil, encodeCounters(&loaded)))
	var got map[string]string
	must(t, c.Inspect(func() (err error) {
		got, err = c.list(now)
		return err
	}))
	if !maps.Equal(got, map[string]string{"x": "12"}) || c.Lineage() != "backup" {
		t.Errorf("lineage %q has %q", c.Lineage(), got)
	}
}
