package undo

import (
	"strings"
	"testing"
)

func TestFit(t *testing.T) {
	add := func(key string, bytes int) Step { return Step{New: &Node{Key: key, Value: strings.Repeat("v", bytes)}} }
	remove := func(key string, bytes int) Step { return Step{Old: add(key, bytes).New} }
	removeDir := Step{Old: &Node{Key: "/d", Dir: true}}
	implied := Step{New: &Node{Key: "/i", Dir: true}, Implied: true}
	a, b, deep := add("/a/1", 1), add("/b/1", 1), add(strings.Repeat("/k", MaxDepth+1), 1)
	v2 := BatchLimits(100, 0)
	twoOps, twoSteps, oneGroup := v2, v2, v2
	twoOps.Ops, twoSteps.Steps, oneGroup.OneGroup = 2, 2, true
	for name, tt := range map[string]struct {
		limits Limits
		steps  []Step
		want   int
	}{
		"nothing":                   {v2, nil, 0},
		"all":                       {v2, []Step{a, b, removeDir}, 3},
		"bytes":                     {v2, []Step{a, add("/b", 50), add("/c", 50)}, 2},
		"bytes of operations":       {BatchLimits(100, 40), []Step{a, a, b}, 2},
		"one that is too large":     {v2, []Step{add("/c", 200), a}, 1},
		"replaced bytes":            {v2, []Step{remove("/a", maxReplacedBytes), remove("/b", 1)}, 1},
		"a directory takes two ops": {twoOps, []Step{a, removeDir}, 1},
		"an implied one takes none": {twoOps, []Step{implied, a, b}, 3},
		"steps":                     {twoSteps, []Step{implied, a, b}, 2},
		"the steps of one key":      {twoSteps, []Step{a, removeDir, add("/d", 1)}, 1},
		"groups":                    {oneGroup, []Step{a, add("/a/2", 1), b}, 2},
		"before a deep key":         {BatchLimits(1000, 0), []Step{a, deep, b}, 1},
		"a deep key":                {BatchLimits(1000, 0), []Step{deep, a}, 1},
		"v3 has no depth":           {TxnLimits(2), []Step{a, deep, b}, 2},
		"v3's bytes":                {TxnLimits(9), []Step{a, b, add("/c", maxTxnBytes)}, 2},
	} {
		if got := tt.limits.Fit(tt.steps); got != tt.want {
			t.Errorf("%s: %d steps fit, want %d", name, got, tt.want)
		}
	}
}
