package harness

import (
	"reflect"
	"testing"
)

func TestSeedsDrawEveryShape(t *testing.T) {
	seen := map[[3]any]bool{}
	for seed := range uint64(500) {
		s := DrawShape(seed)
		if again := DrawShape(seed); !reflect.DeepEqual(s, again) {
			t.Fatalf("seed %d draws %v, and then %v", seed, s, again)
		}
		seen[[3]any{s.Voters, len(s.Machines) - s.Voters, s.Keyed}] = true
	}
	if len(seen) != 4*3*2 {
		t.Errorf("the combinations of voters, learners and a key are only %v", seen)
	}
}
