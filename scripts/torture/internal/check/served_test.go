package check_test

import (
	"testing"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestServed(t *testing.T) {
	put := func(call, answer int, outcome history.Outcome) *history.Txn {
		return &history.Txn{Puts: []history.KV{{Key: "a"}}, Call: ms(call), Return: ms(answer), Outcome: outcome}
	}
	for name, c := range map[string]struct {
		failed, other int // when they were answered, in ms
		stalls        history.Stalls
		want          bool
	}{
		"refused":              {5010, 5020, nil, true},
		"timed out":            {12000, 6000, nil, true},
		"no quorum":            {5010, 6010, nil, false},
		"stalled":              {5010, 5020, history.Stalls{{Begin: ms(4000), End: ms(5000)}}, false},
		"stalled for a moment": {12000, 6000, history.Stalls{{Begin: ms(6000), End: ms(7500)}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			found, _ := check.Served([]*history.Txn{put(5000, c.failed, history.Unknown), put(5000, c.other, history.OK)}, c.stalls)
			expect(t, found, c.want)
		})
	}
}
