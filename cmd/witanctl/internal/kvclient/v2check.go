package kvclient

import (
	"context"
	"errors"
	"iter"
	"math"
	"net/http"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

// The v2 API does not tell its limits, and has no dry run. But a server checks sizes and permissions
// before it looks at a condition, so a write whose condition cannot hold finds out about both and
// changes nothing.

// unreachedIndex is a prevIndex that no key has.
const unreachedIndex = math.MaxInt64

func (s v2) check(ctx context.Context, changes iter.Seq[undo.Step]) error {
	var largest Largest
	for change := range changes {
		if change.New != nil && !change.Implied {
			largest.Add(*change.New)
		}
	}
	if err := largest.Check(ctx, s.client); err != nil {
		return err
	}
	return checkPermissions(ctx, s.client, changes)
}

// Largest keeps the nodes that come closest to each of a server's limits for v2.
type Largest struct {
	nodes [4]treefile.Node
	sizes [4]int
}

// Add takes a node that is going to be written.
func (l *Largest) Add(n treefile.Node) {
	for i, size := range [...]int{len(n.Value), formBytes(n.Value), len(n.Key), strings.Count(n.Key, "/")} {
		if size > l.sizes[i] {
			l.nodes[i], l.sizes[i] = n, size
		}
	}
}

// formBytes returns the length of a value in a form.
func formBytes(value string) int {
	size := len(value)
	for i := range len(value) {
		if b := value[i]; (b|0x20 < 'a' || b|0x20 > 'z') && (b < '0' || b > '9') && strings.IndexByte(" -._~", b) < 0 {
			size += 2
		}
	}
	return size
}

// Check returns an error if the server, which may be etcd, would reject one of the nodes for its size.
func (l *Largest) Check(ctx context.Context, c *client.Client) error {
	for i, n := range l.nodes {
		if n.Key == "" || n.Key == "/" || slices.Contains(l.nodes[:i], n) {
			continue
		}
		_, err := c.Set(ctx, n.Key, n.Value, &client.SetOptions{PrevIndex: unreachedIndex})
		if !conditionFailed(err) {
			return explain(err, n.Key)
		}
	}
	return nil
}

func conditionFailed(err error) bool {
	return client.IsMissing(err) || errors.Is(err, client.ErrCompareFailed) || errors.Is(err, client.ErrNotFile)
}

// checkPermissions sends the changes without their values, in batches that fail at their first operation.
func checkPermissions(ctx context.Context, c *client.Client, changes iter.Seq[undo.Step]) error {
	switch me, err := c.WhoAmI(ctx); {
	case err != nil && !errors.Is(err, client.ErrNeedsWitan):
		return err
	case !me.Enabled && me.GuardedBy == "", slices.Contains(me.Roles, "root"):
		return nil
	}
	limits := v2{}.limits()
	limits.Ops-- // for the condition that cannot hold
	return inBatches(changes, limits, func(batch []undo.Step, _ bool) error {
		ops := make([]client.Op, 1, undo.MaxBatchOps)
		for _, change := range batch {
			for _, op := range opsOf(change) {
				op.Value = op.Value[:min(len(op.Value), 1)]
				ops = append(ops, op)
			}
		}
		if len(ops) == 1 {
			return nil
		}
		ops[0] = client.Op{Op: client.OpCompareAndDelete, Key: ops[1].Key, PrevIndex: unreachedIndex}
		_, err := c.Batch(ctx, ops...)
		err = explainBatch(err, ops)
		response, responded := errors.AsType[*client.Error](err)
		if errors.Is(err, ErrSeveralGroups) || errors.Is(err, ErrTooLarge) && len(batch) == 1 ||
			responded && response.Status != http.StatusUnauthorized && !client.IsTemporary(err) {
			return nil // the permissions were checked before
		}
		return err
	})
}
