package v2groups

import (
	"fmt"
	"strconv"

	"github.com/cespare/xxhash/v2"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// inOrderDigits is the length of the names that POST makes (docs/internals/v2-contract.md §1.10).
const inOrderDigits = 20

// MaxGroups is the largest number of key groups in a cluster.
const MaxGroups = groupid.MaxKeyGroups

// GroupOf returns the number of the group that holds a key (docs/internals/design.md §3). It follows from the hash of
// the first path segment. An in-order key of the root is routed by its number instead, which leads
// to the group that created it.
func GroupOf(key store.Key, groups int) int {
	if groups == 1 {
		return 0
	}
	first := key.First()
	if len(first) == inOrderDigits {
		if n, err := strconv.ParseUint(first, 10, 64); err == nil {
			return int(n % uint64(groups))
		}
	}
	return int(xxhash.Sum64String(first) % uint64(groups))
}

// Route returns the group that holds key.
func (k *Keyspace) Route(key store.Key) *Group {
	return k.Groups[GroupOf(key, len(k.Groups))]
}

// groupsOf returns the groups that hold key and all below it.
func (k *Keyspace) groupsOf(key store.Key) []*Group {
	if key.IsRoot() {
		return k.Groups
	}
	return []*Group{k.Route(key)}
}

// RouteCommand returns the group that must apply cmd. In-order keys of the root are created by all
// groups in turn. A batch whose keys are in different groups is rejected.
func (k *Keyspace) RouteCommand(cmd *store.Command) (*Group, *store.Error) {
	switch {
	case cmd.Op == store.OpBatch:
		return k.routeBatch(cmd.Batch)
	case cmd.Op == store.OpCreateInOrder && cmd.Key.IsRoot():
		return k.Groups[k.nextInOrder.Add(1)%uint64(len(k.Groups))], nil
	}
	return k.Route(cmd.Key), nil
}

// routeBatch returns the one group that has all keys of a batch. The root is in every group.
func (k *Keyspace) routeBatch(ops []store.Command) (*Group, *store.Error) {
	var first store.Key
	for i := range ops {
		switch key := ops[i].Key; {
		case first.IsRoot():
			first = key
		case !key.IsRoot() && k.Route(key) != k.Route(first):
			cause := fmt.Sprintf("/%s and /%s "+apierror.PhraseSeveralGroups+", and a batch must stay in one; "+
				"keys below one top-level directory always do", first.First(), key.First())
			return nil, (&store.Error{Code: store.CodeInvalidField, Cause: cause}).AtOp(i)
		}
	}
	return k.Route(first), nil
}
