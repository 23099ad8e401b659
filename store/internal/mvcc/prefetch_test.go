package mvcc

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
)

// Prefetch gives the versions that were written, through memtables, packs, tombstones and the duplicates of a torn
// flush, while the windows are cached in any order.
func TestPrefetch(t *testing.T) {
	t.Parallel()
	e, random := newTestEngine(t, 10_000), rand.New(rand.NewPCG(1, 3))
	anyPath := func() string { return fmt.Sprint("/", random.IntN(1+random.IntN(30))) }
	type write struct{ path, value string }
	writes := make([]write, 600)
	for i := range writes {
		writes[i] = write{anyPath(), strings.Repeat(fmt.Sprint(i), random.IntN(4)*random.IntN(600))}
	}
	for _, w := range writes[:200] {
		e.write(w.path, w.value)
	}
	e.must(e.SimulatePowerCut(func() bool { return random.IntN(2) == 0 }))
	_ = e.reopen()
	states := []map[string]string{{}} // by index
	for i, w := range writes {
		if e.write(w.path, w.value); random.IntN(40) == 0 {
			e.Flush()
		}
		states = append(states, maps.Clone(states[i]))
		states[i+1][dataKey(w.path)] = w.value

		lookups, highest := make([]Lookup, random.IntN(12)), random.IntN(len(states))
		for j := range lookups {
			lookups[j] = Lookup{Key: dataKey(anyPath()), At: uint64(random.IntN(highest + 1))}
		}
		v, release := e.view(0)
		e.must(v.Prefetch(lookups))
		for _, l := range lookups {
			got, found, err := v.Get([]byte(l.Key), l.At)
			if want := states[l.At][l.Key]; err != nil || got.Value != want || l.Version != got || found != (want != "") {
				t.Fatalf("%s at %d: got %.9q of index %d and %v, want %.9q", l.Key, l.At, got.Value, got.Index, err, want)
			}
		}
		release()
	}
	for i, w := range e.DB().windows.windows[1:] {
		if before := e.DB().windows.windows[i]; before.to >= w.from {
			t.Errorf("the cache has %+v before %+v", before, w)
		}
	}
}
