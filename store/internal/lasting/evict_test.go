package lasting

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestFloodOfLargeVersionsIsNotCopied(t *testing.T) {
	l, old, admitted := New(1, 1<<20), strings.Repeat("x", 64<<10), 0
	for index := uint64(2); index < 1000; index++ {
		if path := fmt.Sprint("/blobs/", index); l.Admits(path, index, 1, len(old)) {
			l.Add(path, Change{Index: index, OldIndex: 1, Old: old})
			admitted++
		}
		l.EndCommand(index, 0)
		if index == 2 {
			l.Add("/app/cert", Change{Index: index})
		}
	}
	if admitted > 50 || !l.Admits("/app/cert", 1000, 2, len(old)) {
		t.Errorf("%d versions were admitted, or none of another directory is", admitted)
	}
}

func TestChooseOldestEqualsASort(t *testing.T) {
	for seed := range uint64(640) {
		r := rand.New(rand.NewPCG(seed, 0))
		victims := make([]victim, 1+r.IntN(200))
		for i := range victims {
			victims[i] = victim{index: seed + r.Uint64()>>(seed%64), node: new(node), bytes: r.Int32N(4), tier: tier(r.IntN(3))}
		}
		victims[0].tier, victims[0].bytes = churn, 1
		sorted, held := slices.Clone(victims), 0
		slices.SortStableFunc(sorted, func(a, b victim) int { return cmp.Compare(a.index, b.index) })
		for _, v := range sorted {
			if v.tier <= edited {
				held += int(v.bytes)
			}
		}
		wanted, sum := 1+r.IntN(held), 0
		chosen := chooseOldest(victims, edited, wanted)
		for _, v := range sorted {
			var want int32
			if v.tier <= edited && v.bytes > 0 && sum < wanted {
				want, sum = 1, sum+int(v.bytes)
			}
			if v.node.doomed != want {
				t.Fatalf("seed %d: index %d is chosen %d times, want %d", seed, v.index, v.node.doomed, want)
			}
		}
		if chosen != sum {
			t.Fatalf("seed %d: %d bytes are chosen, want %d", seed, chosen, sum)
		}
	}
}

func TestEvictionLeavesAReadersChanges(t *testing.T) {
	l := New(1, 1<<20)
	for i := range uint64(32) {
		l.Add("/k", Change{Index: i + 2, OldIndex: i + 1, Old: "x"})
	}
	held := l.Changes("/k")
	want := slices.Clone(held)
	for range 2 {
		l.Shrink(l.size-1, 33)
	}
	if left := l.Changes("/k"); !slices.Equal(held, want) || len(left) == len(want) || !slices.Equal(left, want[len(want)-len(left):]) {
		t.Errorf("the reader has %v, and the log %v", held, left)
	}
}

// BenchmarkShrink measures for how long an eviction holds up writes.
func BenchmarkShrink(b *testing.B) {
	const limit = 16 << 20
	for _, keys := range []uint64{1000, 10_000, 100_000} {
		b.Run(fmt.Sprint("keys=", keys), func(b *testing.B) {
			l, old, index := New(1, limit), strings.Repeat("x", 64), uint64(2)
			for b.Loop() {
				b.StopTimer()
				for ; l.size <= limit; index++ {
					l.Add(fmt.Sprint("/bench/", index*7919%keys), Change{Index: index, OldIndex: 1, Old: old})
				}
				b.StartTimer()
				l.Shrink(limit, index)
			}
		})
	}
}
