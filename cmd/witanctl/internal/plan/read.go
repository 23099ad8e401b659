package plan

import (
	"context"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// ReadOptions are the options of Read; see kvclient.WalkOptions.
type ReadOptions struct {
	At             uint64
	MarkContenders bool
}

// Read returns every node at and below root, hidden ones too, as they were right after the index o.At,
// or as they are now if that is 0. A root that does not exist gives an empty tree.
// A plan from a tree of the past needs LeaveUnknown.
func Read(ctx context.Context, s kvclient.Client, root string, o ReadOptions) (*treefile.Tree, error) {
	var nodes treefile.Builder
	var unknown []string
	var causes client.Causes
	walk := kvclient.WalkOptions{At: o.At, MarkContenders: o.MarkContenders, OrKey: true, Hidden: true, TTLs: true, Unknown: &unknown, Causes: &causes}
	index, err := s.Walk(ctx, root, walk, func(n treefile.Node) error {
		nodes.Add(n)
		return nil
	})
	if kvclient.IsMissing(err) {
		return treefile.New(s.Layout(), root), nil
	}
	t := nodes.Tree(s.Layout(), root)
	t.Index, t.Unknown = index, unknown
	for _, key := range unknown {
		switch causes[key] {
		case client.CauseExpiring:
			t.Expiring = append(t.Expiring, key)
		case client.CauseLost:
			t.Lost = append(t.Lost, key)
		case client.CauseUnkept:
		}
	}
	return t, err
}

// Compare returns the plan that merges wanted into the cluster or, with prune, makes the cluster's
// tree equal to it. It keeps only the nodes of the cluster that the plan changes.
func Compare(ctx context.Context, s kvclient.Client, wanted *treefile.Tree, prune bool) (*Plan, error) {
	d := newDiffer(wanted, prune)
	if _, err := s.Walk(ctx, wanted.Root, kvclient.WalkOptions{Hidden: true, OrKey: prune}, d.add); err != nil && !kvclient.IsMissing(err) {
		return nil, err
	}
	return d.plan(), nil
}
