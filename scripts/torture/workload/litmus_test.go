package workload

import (
	"testing"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestRacerAfter(t *testing.T) {
	r := racer{writes: []*history.Op{{Index: 5}, {Index: 9}}}
	for index, want := range map[uint64]uint64{0: 5, 4: 5, 5: 9, 8: 9} {
		if got := r.after(index); got == nil || got.Index != want {
			t.Errorf("after %d comes %v, want %d", index, got, want)
		}
	}
	if got := r.after(9); got != nil {
		t.Errorf("after the last comes %v", got)
	}
}
