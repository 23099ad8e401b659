package mvcc

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// testEngine is an engine with a minimal writer: its head is only the bounds, and each write is one
// event. It flushes only on request.
type testEngine struct {
	*Engine[Bounds]
	t       *testing.T
	dir     string
	history int   // number of events to keep
	cache   int64 // Config.CacheBytes from the next open on
	writeMu sync.Mutex
}

func newTestEngine(t *testing.T, history int) *testEngine {
	t.Helper()
	e := &testEngine{t: t, dir: t.TempDir(), history: history}
	e.must(CreateDB(e.dir, DBOptions{}, []byte("{}")))
	e.open()
	t.Cleanup(func() { e.must(errors.Join(e.Stop(), e.Close())) })
	return e
}

func (e *testEngine) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

func (e *testEngine) open() {
	db, record, err := OpenDB(e.dir, DBOptions{})
	e.must(err)
	var c Checkpoint[Bounds]
	e.must(json.Unmarshal([]byte(record), &c))
	e.must(db.DropTornSegments(c.Head.Frontier))
	e.Engine = New(Config[Bounds]{WriteLock: &e.writeMu, Encode: e.encode, IndexStride: 1, CacheBytes: e.cache})
	e.Use(db, c)
}

func (e *testEngine) encode(head Bounds, trimmed uint64) []byte {
	record, err := json.Marshal(Checkpoint[Bounds]{Head: head, Trimmed: trimmed})
	e.must(err)
	return record
}

// reopen restarts the engine without a flush, and returns its failure, if it had one.
func (e *testEngine) reopen() error {
	failure := e.Stop()
	e.must(e.Close())
	e.open()
	return failure
}

// write sets a node at the next index. An empty value deletes it.
func (e *testEngine) write(path, value string) {
	e.writeMu.Lock()
	defer e.writeMu.Unlock()
	index := e.Head().Frontier + 1
	events := min(index, uint64(e.history))
	e.Publish([]Mutation{
		{dataKey(path), Version{Index: index, Value: value, Tombstone: value == ""}},
		{HistoryKey(index), Version{Index: index, Value: path}},
	}, Bounds{
		RaftIndex: index, Frontier: index,
		Oldest: index - events + 1, Newest: index, Events: int(events), Truncated: events < index,
	})
}

// view returns a view from index low on, and a function that releases it before the test ends.
func (e *testEngine) view(low uint64) (_ *View, release func()) {
	v, _, err := e.View(low)
	e.must(err)
	release = sync.OnceFunc(v.Release)
	e.t.Cleanup(release)
	return &v, release
}

// read returns the value of a node at the view's frontier, or "".
func (e *testEngine) read(v *View, path string) string {
	version, _, err := v.Get([]byte(dataKey(path)), v.frontier)
	e.must(err)
	return version.Value
}

func (e *testEngine) eventsOnDisk() (indexes []uint64) {
	_, err := e.DB().history(0, math.MaxUint64, func(index uint64, _ string) bool {
		indexes = append(indexes, index)
		return true
	})
	e.must(err)
	return indexes
}

func TestIdleFlushWritesNothing(t *testing.T) {
	e := newTestEngine(t, 100)
	e.write("/a", "v")
	e.Flush()
	before := e.DB().commit
	e.Flush()
	e.Flush()
	if n := e.DB().commit - before; n != 0 {
		t.Errorf("%d checkpoints were written without a change", n)
	}
}

func TestViewPinsVersions(t *testing.T) {
	e := newTestEngine(t, 1)
	e.write("/a", "old")
	v, release := e.view(1)
	for i := range 2000 {
		e.write("/a", fmt.Sprint(i))
		if i%100 == 99 {
			e.Flush()
		}
	}
	if got := e.DB().lowestPinned(2001); got != 1 {
		t.Errorf("versions are kept from index %d, want 1", got)
	}
	if got := e.read(v, "/a"); got != "old" {
		t.Errorf("read %q, want old", got)
	}
	release()
	if got := e.DB().lowestPinned(2001); got != 2001 {
		t.Errorf("a released view still pins index %d", got)
	}
	if _, _, err := e.View(1); !errors.Is(err, ErrCompacted) {
		t.Errorf("a new view of index 1: %v, want ErrCompacted", err)
	}
}

func TestHoldKeepsOnlyTheDatabase(t *testing.T) {
	e := newTestEngine(t, 1)
	e.write("/a", "old")
	db, release, err := e.Hold()
	e.must(err)
	e.write("/a", "new")
	if got := db.lowestPinned(2); got != 2 {
		t.Errorf("versions are kept from index %d, want 2", got)
	}
	e.must(e.Stop())
	if _, _, err := e.Hold(); !errors.Is(err, ErrClosed) {
		t.Errorf("Hold after Stop: %v, want ErrClosed", err)
	}
	if db.retire(false); db.Guard.Badger.IsClosed() {
		t.Error("a held database was closed")
	}
	release()
	e.must(db.waitClosed())
	e.open()
}

// TestScanAcrossChunks merges several chunks of the memtable with the keys on disk.
func TestScanAcrossChunks(t *testing.T) {
	e := newTestEngine(t, 100_000)
	model := map[string]string{}
	writeEvery := func(step int, value string) {
		for i := 0; i < 3*maxChunk+7; i += step {
			path := fmt.Sprintf("/d/k%06d", i)
			e.write(path, value)
			model[dataKey(path)] = value
		}
	}
	writeEvery(2, "disk")
	e.Flush()
	writeEvery(3, "memtable")
	writeEvery(5, "")

	var want, got []string
	for _, key := range slices.Sorted(maps.Keys(model)) {
		if model[key] != "" {
			want = append(want, key+" "+model[key])
		}
	}
	v, _ := e.view(0)
	from, to := keysBelow("/d")
	e.must(v.Scan(from, to, v.frontier, 0, func(key string, version Version) bool {
		got = append(got, key+" "+version.Value)
		return true
	}))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// TestNoCheckpointAfterHiddenFailure lets Badger log an error that it returns to no caller.
func TestNoCheckpointAfterHiddenFailure(t *testing.T) {
	e := newTestEngine(t, 100)
	e.write("/a", "v")
	e.DB().Guard.Badger.Opts().Logger.Errorf("Error while curlf sync: %v\n", error(syscall.EIO))
	e.Flush()
	if err := e.reopen(); !errors.Is(err, syscall.EIO) {
		t.Errorf("the flush failed with %v, want EIO", err)
	}
	if got := e.Head().Frontier; got != 0 {
		t.Errorf("a checkpoint was written for index %d", got)
	}
}
