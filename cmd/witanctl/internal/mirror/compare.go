package mirror

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// How a node of the destination can differ from that of the source.
const (
	diffMissing = "missing"
	diffExtra   = "extra"
	diffType    = "type" // a directory on one side, a value on the other
	diffValue   = "value"
	diffTTL     = "ttl"
	diffLease   = "lease" // a key of v3 is on another lease
)

// TTLs are shown in whole seconds and read at different moments. They count as
// equal within ttlTolerance plus a fiftieth of the time left.
const ttlTolerance = 5 * time.Second

type difference struct {
	Kind string `json:"kind"`
	Key  string `json:"key"`
}

// compare returns the differences in key order, so parents come before their children.
func compare(source, destination snapshot) []difference {
	diffs := []difference{}
	for key, want := range source.nodes {
		if kind := compareNodes(want, destination.nodes[key]); kind != "" {
			diffs = append(diffs, difference{kind, key})
		}
	}
	for key := range destination.nodes {
		if source.nodes[key] == nil {
			diffs = append(diffs, difference{diffExtra, key})
		}
	}
	slices.SortFunc(diffs, func(a, b difference) int { return cmp.Compare(a.Key, b.Key) })
	return diffs
}

func compareNodes(want, got *node) string {
	switch {
	case got == nil:
		return diffMissing
	case got.dir != want.dir:
		return diffType
	case got.value != want.value:
		return diffValue
	case got.deadline.Sub(want.deadline).Abs() > ttlTolerance+want.ttl()/50:
		return diffTTL
	}
	return ""
}

// compareSides reads both sides, the source last: its index is the newer fact.
func (m *mirror) compareSides(ctx context.Context) (source snapshot, diffs []difference, err error) {
	destination, err := m.list(ctx, m.destination, "destination")
	if err != nil {
		return source, nil, err
	}
	if source, err = m.list(ctx, m.source, "source"); err != nil {
		return source, nil, err
	}
	return source, compare(m.destination.view(source), destination), nil
}

func (m *mirror) verify(ctx context.Context) error {
	source, diffs, err := m.compareSides(ctx)
	if err != nil {
		return err
	}
	for i := range diffs {
		diffs[i].Key = m.destination.absolute(diffs[i].Key)
	}
	return m.reportComparison(comparison{index: source.index, noun: "node", size: m.size(source), count: len(diffs), diffs: diffs})
}

// size returns how many nodes of the source are copied. The root is none.
func (m *mirror) size(source snapshot) int {
	nodes := m.destination.view(source).nodes
	if m.source.prefix == "/" && nodes["/"] != nil {
		return len(nodes) - 1
	}
	return len(nodes)
}
