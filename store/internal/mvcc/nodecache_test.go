package mvcc

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// TestNodeCacheEviction checks that a hit is always the newest version, and that the last insertion
// is a hit unless it is too large.
func TestNodeCacheEviction(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	r, newest, order := newNodeCache(3*slabBytes), map[string]Version{}, []string{}
	for i := range uint64(20_000) {
		key := dataKey(fmt.Sprintf("/d%d/k%d", random.IntN(9), random.IntN(3000)))
		v := Version{Index: i + 1, Value: strings.Repeat("v", random.IntN(300))}
		switch random.IntN(50) {
		case 0:
			v = Version{Index: i + 1, Tombstone: true}
		case 1:
			v.Value = strings.Repeat("v", maxCachedBytes-40+random.IntN(80))
		}
		r.put(key, v)
		newest[key] = v
		order = append(order, key)
		for range 5 {
			key := order[random.IntN(len(order))]
			if got, ok := r.get([]byte(key)); ok && got != newest[key] {
				t.Fatalf("after %d: version %d of %q, but %d is the newest", i, got.Index, key, newest[key].Index)
			}
		}
		if got, ok := r.get([]byte(key)); ok != (len(key)+len(v.Value)+cacheOverhead <= maxCachedBytes) || ok && got != v {
			t.Fatalf("after %d: %v, version %d of what was just put in", i, ok, got.Index)
		}
	}
	if n := len(r.slabs); n != 3 {
		t.Errorf("%d slabs", n)
	}
	if n := len(r.offsets); n == 0 || n > len(newest) {
		t.Errorf("%d keys", n)
	}
}

// TestNodeCacheCollisions inserts enough keys for hashes to collide. No key may get the version of
// another.
func TestNodeCacheCollisions(t *testing.T) {
	const keys = 300_000
	r := newNodeCache(128 << 20)
	key := func(i int) string { return dataKey(fmt.Sprintf("/k%d", i)) }
	for i := range keys {
		r.put(key(i), Version{Index: uint64(i + 1)})
	}
	missing := 0
	for i := range keys {
		v, ok := r.get([]byte(key(i)))
		if ok && v.Index != uint64(i+1) {
			t.Fatalf("%q has the version of key %d", key(i), v.Index-1)
		}
		if !ok {
			missing++
		}
	}
	if missing == 0 || missing > 100 {
		t.Errorf("%d of %d have a hash in common with a later one", missing, keys)
	}
}

// TestLateCacheFill checks that a slow reader does not cache a version whose successor has been
// written, flushed and evicted during the read.
func TestLateCacheFill(t *testing.T) {
	for _, successor := range []string{"new", ""} {
		e := newTestEngine(t, 100)
		writeAndEvict := func(value string) {
			e.write("/k", value)
			e.Flush()
			e.layers.cache = newNodeCache(0)
		}
		writeAndEvict("old")

		key := []byte(dataKey("/k"))
		slow, _ := e.view(1)
		_, hit, miss := slow.getFromMemory(key, 1)
		if hit {
			t.Fatal("the key is still in memory")
		}
		old, err := slow.db.get(key, 1, 1)
		e.must(err)
		writeAndEvict(successor)
		e.layers.fillCache(key, old, slow.db, miss.epoch)

		v, _ := e.view(2)
		if got := e.read(v, "/k"); got != successor {
			t.Errorf("read %q, want %q", got, successor)
		}
	}
}

func TestLargeValuesAreCachedOnlyForReaders(t *testing.T) {
	e := newTestEngine(t, 100)
	large := strings.Repeat("v", badgerguard.ValueThreshold)
	cached := func(path string) bool {
		_, ok := e.layers.cache.get([]byte(dataKey(path)))
		return ok
	}
	e.layers.db.largeReads.add(heavyBytes)
	e.write("/a", "small")
	e.Flush()
	e.write("/a", large)
	e.write("/b", large)
	e.Flush()
	writer, _ := e.WriterView()
	if e.read(&writer, "/a") != large || cached("/a") {
		t.Error("the writer has read another value, or has cached it")
	}

	behind, _ := e.view(math.MaxUint64)
	e.write("/b", large+"new")
	if e.read(behind, "/a") != large || !cached("/a") {
		t.Error("a reader behind the frontier has not cached the newest version")
	}
	for range 2 { // with the newer version in a memtable, and on disk
		if e.read(behind, "/b") != large || cached("/b") {
			t.Error("a reader has missed its version, or has cached a replaced one")
		}
		e.Flush()
	}
}
