package status

import (
	"context"
	"path"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/openapi/client"
)

// sampledKeys is how many keys of a collection doctor looks at.
const sampledKeys = 10_000

// withUnusedNames adds the findings on the locks, queues and the like that the user may read.
func withUnusedNames(ctx context.Context, app *cli.App, c *cli.Cluster, found doctor.Findings) doctor.Findings {
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	for _, dir := range coord.Collections {
		r, err := c.Get(ctx, dir, &client.GetOptions{Recursive: true, Hidden: true, KeysOnly: true, Limit: sampledKeys})
		if err != nil {
			continue
		}
		names := r.Node.Nodes
		if r.After != "" && len(names) > 0 { // the page may end inside the last
			names = names[:len(names)-1]
		}
		unused := slices.DeleteFunc(names, func(n *client.Node) bool {
			return !n.Dir || n.Expiration != nil || needsAny(coord.Name{Collection: dir, Dir: n.Key}, n.Nodes)
		})
		found = found.WithUnusedNames(dir, path.Join(dir, coord.SweepName), len(unused))
	}
	return found
}

func needsAny(name coord.Name, nodes []*client.Node) bool {
	return slices.ContainsFunc(nodes, func(n *client.Node) bool {
		return name.Needs(coord.Node{Key: n.Key, Dir: n.Dir, Expires: n.Expiration != nil}) || needsAny(name, n.Nodes)
	})
}
