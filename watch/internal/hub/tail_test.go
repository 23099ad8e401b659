package hub

import "testing"

func TestTailEvictsWholeIndexes(t *testing.T) {
	const limit = 100
	for _, c := range []struct{ events, value, fit int }{{1, 0, 100}, {1, 9, 10}, {3, 9, 3}, {7, 9, 1}, {11, 9, 1}, {1, 100 * limit, 1}} {
		f := newV3(limit)
		tl := &f.tail
		for rev := uint64(1); rev <= 300; rev++ {
			f.commit(c.value, numbered(c.events)...)
			held := min(int(rev), c.fit)
			if tl.n != held*c.events || tl.bytes != tl.n*(1+c.value) {
				t.Fatalf("%+v, after %d: %d events, %d bytes", c, rev, tl.n, tl.bytes)
			}
			oldest := rev + 1 - uint64(held)
			if _, ok := tl.find(oldest - 1); ok {
				t.Fatalf("%+v, after %d: found what was evicted", c, rev)
			}
			for index, want := range map[uint64]int{oldest: 0, rev: tl.n - c.events, rev + 1: tl.n} {
				if i, ok := tl.find(index); !ok || i != want {
					t.Fatalf("%+v, after %d: index %d is at %d, %v; want %d", c, rev, index, i, ok, want)
				}
			}
		}
	}
}
