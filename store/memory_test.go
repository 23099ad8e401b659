package store

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/witan-kv/witan/store/internal/sparse"
)

// A killed process may leave a larger memtable than the next process is configured for.
func TestLessMemoryAfterACrash(t *testing.T) {
	t.Parallel()
	o := Options{Dir: t.TempDir()}
	s := openFor(t, o)
	value := strings.Repeat("0123456789abcdef", 4096)
	const keys = 60
	for i := range keys { // 4 MB, half a memtable
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprintf("/k%d", i)), Value: value})
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	crashed := o
	crashed.Dir, crashed.MemoryBytes = filepath.Join(t.TempDir(), "crashed"), 1<<20
	if err := sparse.CopyDir(crashed.Dir, o.Dir); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	s = openFor(t, crashed)
	defer s.Close()
	if got := s.engine.DB().Guard.Badger.Opts().MemTableSize; got != 1<<20 {
		t.Errorf("memtables of %d bytes, want 1 MiB", got)
	}
	for i := range keys {
		e, _, err := s.Get(ParseKey(fmt.Sprintf("/k%d", i)), false)
		if err != nil || e.Node.Value != value {
			t.Fatalf("/k%d: %v", i, err)
		}
	}
}

// However little memory there is, the longest keys and values fit into a batch.
func TestLongestKeyWithLittleMemory(t *testing.T) {
	t.Parallel()
	o := Options{Dir: t.TempDir(), MemoryBytes: 1}
	s := openFor(t, o)
	threshold := int(s.engine.DB().Guard.Badger.Opts().ValueThreshold)
	sizes := []int{0, threshold / 2, threshold - 100, threshold - 1, threshold, threshold + 1, 1 << 20, 3 << 20}
	key := func(i int) Key { return ParseKey("/" + strings.Repeat(string(rune('a'+i)), 32<<10-1)) }
	for i, size := range sizes {
		mustApply(t, s, Command{Op: OpSet, Key: key(i), Value: strings.Repeat("v", size)})
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openFor(t, o)
	defer s.Close()
	for i, size := range sizes {
		if e, _, err := s.Get(key(i), false); err != nil || len(e.Node.Value) != size {
			t.Errorf("a value of %d bytes: %v", size, err)
		}
	}
}

// BenchmarkFlushWithLittleMemory reports the live heap of a busy store, with the share that a member limited to
// 128 MiB gives it.
func BenchmarkFlushWithLittleMemory(b *testing.B) {
	s := openFor(b, Options{Dir: b.TempDir(), MemoryBytes: 64 << 20})
	defer s.Close()
	random := rand.NewChaCha8([32]byte{})
	var heap runtime.MemStats
	var total uint64
	for b.Loop() {
		for range 1000 {
			mustApply(b, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprint("/", random.Uint64())), Value: randomValue(random, 1000)})
		}
		if err := s.Flush(); err != nil {
			b.Fatal(err)
		}
		runtime.GC()
		runtime.ReadMemStats(&heap)
		total += heap.HeapAlloc
	}
	b.ReportMetric(float64(total)/float64(b.N), "heap-B")
}
