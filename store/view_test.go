package store

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// TestCachedReadsAreNeverStale races reads against writes and flushes.
func TestCachedReadsAreNeverStale(t *testing.T) {
	s := openFor(t, Options{FlushInterval: 100 * time.Microsecond, History: 50})
	defer mustClose(t, s)
	const keys, rounds = 8, 20_000
	key := func(i int) Key { return ParseKey(fmt.Sprintf("/k%d", i%keys)) }
	stop := make(chan struct{})
	var readers sync.WaitGroup
	defer readers.Wait()
	defer close(stop)
	for r := range 3 {
		readers.Go(func() {
			var last [keys]uint64
			for i := r; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				e, pos, rejected := s.Get(key(i), false)
				if rejected != nil {
					continue
				}
				if e.Node.ModifiedIndex < last[i%keys] || e.Node.ModifiedIndex > pos.Index {
					t.Errorf("key %d: index %d after %d, at %d", i%keys, e.Node.ModifiedIndex, last[i%keys], pos.Index)
					return
				}
				last[i%keys] = e.Node.ModifiedIndex
			}
		})
	}
	for i := range rounds {
		op := OpSet
		if i%7 == 3 {
			op = OpDelete
		}
		s.Apply(uint64(i+1), &Command{Op: op, Key: key(i * i), Value: strconv.Itoa(i)})
		e, _, rejected := s.Get(key(i*i), false)
		if op == OpSet && (rejected != nil || e.Node.Value != strconv.Itoa(i)) {
			t.Fatalf("round %d: %v %v right after it was set", i, e, rejected)
		}
		if op == OpDelete && rejected == nil {
			t.Fatalf("round %d: %v right after it was deleted", i, e.Node)
		}
	}
}

// TestOldReadsBypassTheCache checks that a read at an old index does not get a newer, cached
// version.
func TestOldReadsBypassTheCache(t *testing.T) {
	s := openFor(t, Options{})
	defer mustClose(t, s)
	for i := range 20 {
		s.Apply(uint64(i+1), &Command{Op: OpSet, Key: ParseKey("/k"), Value: strconv.Itoa(i)})
		if i%3 == 0 {
			if err := s.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
	first := s.Frontier() - 19
	for round := range 2 {
		for i := range uint64(20) {
			e, rejected := s.GetAt(ParseKey("/k"), false, first+i)
			if rejected != nil || e.Node.Value != strconv.Itoa(int(i)) {
				t.Fatalf("round %d: at %d: %v %v, want %d", round, first+i, e, rejected, i)
			}
		}
	}
}

// TestViewOfReplacedDatabase reads through a view that is older than a Restore.
func TestViewOfReplacedDatabase(t *testing.T) {
	s := openFor(t, Options{})
	defer s.Close()
	empty, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := empty.WriteTo(&b, nil); err != nil {
		t.Fatal(err)
	}
	empty.Close()
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/d/old"), Value: "v"})
	v, err := s.currentView()
	if err != nil {
		t.Fatal(err)
	}
	dir := v.DB().Guard.Dir()
	if err := s.Restore(&b, nil); err != nil {
		t.Fatal(err)
	}
	mustApply(t, s, Command{Op: OpSet, Key: ParseKey("/d/new"), Value: "v"})
	var names []string
	err = v.children(ParseKey("/d"), v.head.Frontier, func(_ string, k Key, _ *record) bool {
		names = append(names, k.Name())
		return true
	})
	if err != nil || len(names) != 1 || names[0] != "old" {
		t.Errorf("the view lists %q, %v", names, err)
	}
	if _, found, err := v.record(ParseKey("/d/new"), v.head.Frontier); found || err != nil {
		t.Errorf("the view sees what came after: %v", err)
	}
	v.Release()
	poll.Until(t, "the replaced database is gone", func() bool { // the compactor or the monitor may be the last to hold it
		_, err := os.Stat(dir)
		return errors.Is(err, os.ErrNotExist)
	})
}

// TestOldViews reads through views of all ages, between flushes, power cuts and compactions.
func TestOldViews(t *testing.T) {
	seeds := uint64(4)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			testOldViews(t, rand.New(rand.NewPCG(seed, 1)))
		})
	}
}

func testOldViews(t *testing.T, random *rand.Rand) {
	o := Options{Dir: t.TempDir(), History: 200}
	s := openFor(t, o)
	views := map[*view]uint64{} // from which index on each is compared
	forget := func() {
		for v := range views {
			v.Release()
		}
		clear(views)
	}
	defer func() {
		forget()
		s.Close()
	}()
	tree := map[string]string{}
	trees := map[uint64]map[string]string{} // by index
	var log []Command
	apply := func(c Command) uint64 {
		_, raft := s.Position()
		r := s.Apply(raft+1, &c)
		if r.Failure != nil {
			t.Fatal(r.Failure)
		}
		return r.Index
	}
	for range 1000 {
		key := string(rune('a' + min(random.IntN(6), random.IntN(6))))
		c := Command{Op: OpSet, Key: ParseKey("/" + key), Value: fmt.Sprint(random.IntN(1000))}
		switch random.IntN(12) {
		case 0, 1:
			c.Op, c.Value = OpDelete, ""
			delete(tree, key)
		case 2:
			c.Value = strings.Repeat(c.Value, 1+random.IntN(15000))
			fallthrough
		default:
			tree[key] = c.Value
		}
		log = append(log, c)
		trees[apply(c)] = maps.Clone(tree)
		switch random.IntN(40) {
		case 0, 1, 2:
			s.engine.Flush()
		case 3, 4:
			h := s.engine.Head()
			v, err := s.viewFrom(h.HistoryStart())
			if err != nil {
				t.Fatal(err)
			}
			views[&v] = max(h.HistoryStart(), 4)
		case 5:
			if len(views) > 5 {
				forget()
				if err := s.engine.DB().Guard.Badger.Flatten(1); err != nil {
					t.Fatal(err)
				}
			}
		case 6:
			if random.IntN(3) > 0 {
				continue
			}
			forget()
			if err := s.Tear(func() bool { return random.IntN(3) > 0 }); err != nil {
				t.Fatal(err)
			}
			_ = s.Close()
			s = openFor(t, o)
			for _, c := range log[s.Applied():] {
				apply(c)
				if random.IntN(8) == 0 {
					s.engine.Flush()
				}
			}
		}
		if random.IntN(60) == 0 {
			for v, low := range views {
				compareView(t, random, v, low, trees)
			}
		}
	}
	s.engine.Flush()
	for v, low := range views {
		compareView(t, random, v, low, trees)
	}
}

// compareView compares lookups and scans with the model, at a sample of the view's indexes.
func compareView(t *testing.T, random *rand.Rand, v *view, low uint64, trees map[uint64]map[string]string) {
	t.Helper()
	want := trees[low]
	for at := low; at <= v.head.Frontier; at++ {
		if tree, ok := trees[at]; ok { // else nothing happened
			want = tree
		}
		if want == nil || random.IntN(8) > 0 {
			continue
		}
		got, listed := map[string]string{}, map[string]string{}
		for _, key := range "abcdef" {
			r, found, err := v.record(ParseKey("/"+string(key)), at)
			if err != nil {
				t.Fatal(err)
			}
			if found {
				got[string(key)] = r.value
			}
		}
		err := v.children(Key{}, at, func(_ string, k Key, r *record) bool {
			listed[k.Name()] = r.value
			return true
		})
		if err != nil {
			t.Fatal(err)
		}
		for how, tree := range map[string]map[string]string{"got": got, "listed": listed} {
			if !maps.Equal(tree, want) {
				t.Fatalf("at %d of %d %s: %s", at, v.head.Frontier, how, cmp.Diff(want, tree))
			}
		}
	}
}

// children calls each for the nodes in dir at index at, in order of their
// names, until it returns false.
func (v *view) children(dir Key, at uint64, each func(key string, k Key, r *record) bool) error {
	prefix, end := treekey.ChildRange(dir.path)
	var failed error
	err := v.scanVisibleSince(prefix, end, at, v.head.removals.scanHint(dir.path, at), func(key string, p mvcc.Version) bool {
		r, err := decodeRecord(p.Value, p.Index)
		if err != nil {
			failed = fmt.Errorf("store: read node: %w", err)
			return false
		}
		return each(key, dir.Child(key[len(prefix):]), &r)
	})
	if err == nil {
		err = failed
	}
	return err
}
