package mvcc

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// Reading back gives the versions that were written, through packs, single entries, tombstones and
// the duplicates of a torn flush, with runs of any length.
func TestReadBack(t *testing.T) {
	t.Parallel()
	e, random := newTestEngine(t, 10_000), rand.New(rand.NewPCG(1, 2))
	type write struct{ path, value string }
	writes := make([]write, 600)
	for i := range writes {
		writes[i] = write{[]string{"/hot", "/hot", "/other"}[random.IntN(3)], strings.Repeat(fmt.Sprint(i), random.IntN(4)*random.IntN(300))}
	}
	for _, w := range writes[:200] {
		e.write(w.path, w.value)
	}
	e.must(e.SimulatePowerCut(func() bool { return random.IntN(2) == 0 }))
	_ = e.reopen()
	want := []string{""} // the value of /hot by index
	for i, w := range writes {
		if e.write(w.path, w.value); i%130 == 129 || i%130 == 1 {
			e.Flush()
		}
		if want = append(want, want[i]); w.path == "/hot" {
			want[i+1] = w.value
		}
	}
	for _, length := range []int{1, 7, 1000} {
		v, _ := e.view(0)
		v.ReadBack(dataKey("/hot"), length)
		for at := len(writes); at >= 0; at-- {
			got, found, err := v.Get([]byte(dataKey("/hot")), uint64(at))
			if e.must(err); got.Value != want[at] || found != (want[at] != "") {
				t.Fatalf("runs of %d: at %d got %.9q of index %d, want %.9q", length, at, got.Value, got.Index, want[at])
			}
		}
	}
}
