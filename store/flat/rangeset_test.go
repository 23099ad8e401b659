package flat

import (
	"math/rand/v2"
	"testing"

	"github.com/witan-kv/witan/internal/keyrange"
)

func TestRangeSetOfManyRanges(t *testing.T) {
	t.Parallel()
	const keys = 20_000
	random := rand.New(rand.NewPCG(1, 2))
	var set rangeSet
	var want [keys]bool
	for round := range 12 {
		for i := range 1000 {
			from, length := random.IntN(keys), 1
			if i == 0 && round > 4 { // it joins several runs
				length = 4000
			}
			to := min(from+length, keys)
			set = set.with(keyrange.Range{Start: string(numbered(from)), End: string(numbered(to))})
			for k := from; k < to; k++ {
				want[k] = true
			}
		}
		for _, run := range set {
			if len(run) == 0 || len(run) > 2*maxRun {
				t.Fatalf("a run has %d spans", len(run))
			}
		}
		k := random.IntN(keys / 2)
		for part, inside := range set.split(keyrange.Range{Start: string(numbered(k)), End: string(numbered(keys))}) {
			from := k
			for k < keys && want[k] == inside {
				k++
			}
			if k == from || part != (keyrange.Range{Start: string(numbered(from)), End: string(numbered(k))}) {
				t.Fatalf("round %d: got %q and %t, want the keys from %d to %d", round, part, inside, from, k)
			}
		}
		if k != keys {
			t.Fatalf("round %d: the parts end at %d", round, k)
		}
	}
}
