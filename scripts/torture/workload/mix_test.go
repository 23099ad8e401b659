package workload

import "testing"

func TestSharesAddUp(t *testing.T) {
	sum := 0
	for _, m := range opShares() {
		sum += m.share
	}
	if sum != 100 {
		t.Errorf("the shares add up to %d %%", sum)
	}
}
