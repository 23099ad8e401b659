package mirror

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// How a node of the destination can differ from that of the source.
const (
	diffMissing = "missing"
	diffExtra   = "extra"
	diffType    = "type" // a directory on one side, a value on the other
	diffValue   = "value"
	diffTTL     = "ttl"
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
	destination, err := m.list(ctx, &m.destination)
	if err != nil {
		return source, nil, err
	}
	if source, err = m.list(ctx, &m.source); err != nil {
		return source, nil, err
	}
	return source, compare(source, destination), nil
}

// verify prints the differences and writes nothing. It fails if there are any.
func (m *mirror) verify(ctx context.Context) error {
	source, diffs, err := m.compareSides(ctx)
	if err != nil {
		return err
	}
	m.progress.Clear()
	for i := range diffs {
		diffs[i].Key = m.destination.absolute(diffs[i].Key)
	}
	if m.app.JSON() || len(diffs) == 0 {
		err = m.app.Result(map[string]any{"index": source.index, "nodes": m.size(source), "differences": diffs},
			"Both sides are equal at source index %d: %s.", source.index, cli.Count(m.size(source), "node"))
	} else {
		table := m.app.Table("DIFFERENCE", "KEY")
		for _, d := range diffs {
			table.Row(d.Kind, cli.Printable(d.Key))
		}
		err = table.Flush()
	}
	if err != nil || len(diffs) == 0 {
		return err
	}
	return cli.Failf(cli.ExitFailure, "%s at source index %d", cli.Count(len(diffs), "difference"), source.index)
}

// size returns how many nodes the source has. The root is none.
func (m *mirror) size(source snapshot) int {
	if m.source.prefix == "/" {
		return len(source.nodes) - 1
	}
	return len(source.nodes)
}
