package coord

import (
	"strings"
	"testing"
)

func TestCountHolders(t *testing.T) {
	for limits, want := range map[string]int{
		"": 0, "1 1": 1, "3 3": 2, "3 3 3 3": 3, "1 3 3": 1, "3 1 3": 1, "3 3 2 3": 2, "2 9 9": 2, "9 2 9": 2, "x 3": 1, "0 3": 1, "-2 3": 1,
	} {
		var contenders []Node
		for limit := range strings.FieldsSeq(limits) {
			contenders = append(contenders, Node{Key: "/a.limit-9/K" + limitMarker + limit})
		}
		if got := CountHolders(contenders); got != want {
			t.Errorf("limits %q: %d holders, want %d", limits, got, want)
		}
	}
}
