package failover

import (
	"context"
	"testing"
)

// countingStore reports the same number of writes for every key.
type countingStore struct {
	store
	applied int
}

func (s countingStore) countWrites(context.Context, string) (int, error) { return s.applied, nil }

func TestLedger(t *testing.T) {
	for _, tc := range []struct {
		acknowledged bool
		applied      int
		passes       bool
	}{
		{true, 0, false}, {true, 1, true}, {true, 2, false},
		{false, 0, true}, {false, 1, true}, {false, 2, false},
	} {
		var l ledger
		l.add(entry{api: v3, key: "k", acknowledged: tc.acknowledged})
		if err := l.check(t.Context(), map[api]store{v3: countingStore{applied: tc.applied}}); (err == nil) != tc.passes {
			t.Errorf("%+v: %v", tc, err)
		}
	}
}
