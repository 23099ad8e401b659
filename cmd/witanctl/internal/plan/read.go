package plan

import (
	"context"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// Walk visits every node at and below root, hidden ones too, as they were right
// after the index at, or as they are now if at is 0. It returns the index that
// it has read at.
func Walk(ctx context.Context, c *client.Client, root string, at uint64, visit func(treefile.Node) error) (uint64, error) {
	opts := client.GetOptions{Recursive: true, Hidden: true, Base64: true, Quorum: true, AtIndex: at}
	return c.Walk(ctx, root, &opts, func(n *client.Node) error {
		if n.Key == "" { // the root of the key space
			return nil
		}
		return visit(NodeOf(n))
	})
}

// Read returns what Walk visits. A root that does not exist gives an empty tree.
func Read(ctx context.Context, c *client.Client, root string, at uint64) (*treefile.Tree, error) {
	var nodes treefile.Builder
	index, err := Walk(ctx, c, root, at, func(n treefile.Node) error {
		nodes.Add(n)
		return nil
	})
	if client.IsMissing(err) {
		return treefile.New(root), nil
	}
	t := nodes.Tree(root)
	t.Index = index
	return t, err
}

// Compare returns the plan that merges wanted into the cluster or, with prune, makes the cluster's
// tree equal to it. It keeps only the nodes of the cluster that the plan changes.
func Compare(ctx context.Context, c *client.Client, wanted *treefile.Tree, prune bool) (*Plan, error) {
	d := newDiffer(wanted, prune)
	if _, err := Walk(ctx, c, wanted.Root, 0, d.add); err != nil && !client.IsMissing(err) {
		return nil, err
	}
	return d.plan(), nil
}

// NodeOf converts a node of an answer.
func NodeOf(n *client.Node) treefile.Node {
	node := treefile.Node{Key: n.Key, Value: n.Value, Dir: n.Dir, Index: n.ModifiedIndex}
	if n.Expiration != nil {
		node.TTL = max(n.TTL, 1) // a key that is about to expire must not become permanent
	}
	return node
}
