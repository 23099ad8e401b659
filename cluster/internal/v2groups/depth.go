package v2groups

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/store"
)

// maxNewDepth bounds a tree that grows one directory at a time. A recursive listing nests two levels
// of JSON for each directory, and Go's decoder reads 10,000.
const maxNewDepth = 4096

// checkLimits keeps a command out of the log if it exceeds the store's limits, and prepares one for
// a key that is deeper than store.MaxDepth.
//
// The depth limit exists because of the directories that a write creates. So a deeper key can be
// written if that creates none: the key or its directory exists. This keeps the deep keys of a data
// directory or a backup usable. The command goes into the log in the old format, which every release
// applies without that limit, and which has no room for the time and the user.
func (k *Keyspace) checkLimits(ctx context.Context, cmd *store.Command) (Response, error) {
	if cmd.IsDeep() {
		cmd.Old, cmd.Time, cmd.User = true, 0, ""
		return k.checkDeep(ctx, cmd)
	}
	rejected := cmd.Check()
	if rejected == nil {
		return Response{}, nil
	}
	if rejected.InBatch && cmd.Batch[rejected.Op].IsDeep() {
		rejected.Cause = fmt.Sprintf("the key has %d parts, the limit in a batch is %d; write it with a request of its own",
			cmd.Batch[rejected.Op].Target().Depth(), store.MaxDepth)
	}
	return k.reject(rejected)
}

// checkDeep returns an error unless the key of a deep command exists, or the command creates it in
// a directory that exists. A removal between this check and the command can make it create
// directories after all, but only those that were there.
func (k *Keyspace) checkDeep(ctx context.Context, cmd *store.Command) (Response, error) {
	key := cmd.Target()
	g := k.Route(key)
	if err := g.ReadIndex(ctx); err != nil {
		return Response{}, err
	}
	_, missing := lookUp(g.Store, key)
	switch creates := cmd.Op == store.OpSet && !cmd.Refresh || cmd.Op == store.OpCreate || cmd.Op == store.OpCreateInOrder; {
	case missing == nil && cmd.Op != store.OpCreateInOrder:
		return Response{}, nil
	case !creates:
		return Response{Index: missing.Index}, missing
	case key.Depth() <= maxNewDepth:
		if parent, missing := lookUp(g.Store, key.Parent()); missing == nil && parent.Dir {
			return Response{}, nil
		}
	}
	return k.reject(key.Check())
}

// lookUp returns the node at k, without the contents of a directory.
func lookUp(s *store.Store, k store.Key) (*store.Node, *store.Error) {
	found, rejected := s.Read(k, false)
	if rejected != nil {
		return nil, rejected
	}
	if found.Tree != nil {
		found.Tree.Close()
	}
	return found.Event.Node, nil
}
