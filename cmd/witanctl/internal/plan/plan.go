// Package plan turns the difference between two trees into conditional writes.
//
// Each write requires its node to be unchanged since it was read, so concurrent changes are not
// overwritten. A plan keeps no state: after an interruption, comparing again gives the remaining
// changes.
package plan

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// Change adds, replaces or removes one node. It never turns a key into a
// directory or back; that takes two changes.
type Change struct {
	Old *treefile.Node `json:"old,omitempty"` // nil if it is added
	New *treefile.Node `json:"new,omitempty"` // nil if it is removed
}

// Key returns the path of the node.
func (c Change) Key() string {
	if c.New != nil {
		return c.New.Key
	}
	return c.Old.Key
}

// Destroys reports whether the change removes a node or overwrites a different value.
func (c Change) Destroys() bool { return c.Old != nil && (c.New == nil || c.New.Value != c.Old.Value) }

// Replace returns the changes that make current equal to wanted. Removals come
// last, unless their nodes are in the way.
func Replace(current, wanted *treefile.Tree) []Change {
	var first, last []Change
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(current.Nodes))) { // children before parents
		old := current.Nodes[key]
		switch n, exists := wanted.Nodes[key]; {
		case exists && n.Dir != old.Dir, belowValue(wanted, key):
			first = append(first, Change{Old: &old})
		case !exists:
			last = append(last, Change{Old: &old})
		}
	}
	return slices.Concat(first, writes(current, wanted), last)
}

// Merge returns the changes that add wanted to current. It removes nothing, so
// it fails if a path is a key in one tree and a directory in the other.
func Merge(current, wanted *treefile.Tree) ([]Change, error) {
	changes := writes(current, wanted)
	for _, c := range changes {
		if old, exists := current.Nodes[c.Key()]; exists && old.Dir && !c.New.Dir {
			return nil, fmt.Errorf("%s is a directory and would become a key", old.Key)
		} else if exists && !old.Dir && c.New.Dir {
			return nil, fmt.Errorf("%s is a key and would become a directory", old.Key)
		}
	}
	// Writing into a directory that expires must not make it permanent.
	return slices.DeleteFunc(changes, func(c Change) bool { return c.Old != nil && c.New.Dir && c.New.TTL == 0 }), nil
}

// writes returns the nodes to write, parents first. A node with a TTL is always
// written, unless both trees have the very same version of it.
func writes(current, wanted *treefile.Tree) (changes []Change) {
	for _, key := range slices.Sorted(maps.Keys(wanted.Nodes)) {
		n := wanted.Nodes[key]
		switch old, exists := current.Nodes[key]; {
		case !exists || old.Dir != n.Dir:
			changes = append(changes, Change{New: &n})
		case old.Value != n.Value, old.TTL+n.TTL > 0 && old.Index != n.Index:
			changes = append(changes, Change{Old: &old, New: &n})
		}
	}
	return changes
}

// belowValue reports whether an ancestor of key is a key with a value in t.
func belowValue(t *treefile.Tree, key string) bool {
	for dir := path.Dir(key); dir != "/"; dir = path.Dir(dir) {
		if n, exists := t.Nodes[dir]; exists {
			return !n.Dir
		}
	}
	return false
}

// ops returns the change as operations of a batch. A directory is removed only
// when it is empty, so a key that was added to it meanwhile fails the batch.
func (c Change) ops() []client.Op {
	key := c.Key()
	if c.Old == nil {
		return []client.Op{{Op: client.OpCreate, Key: key, Value: c.New.Value, Dir: c.New.Dir, TTL: c.New.TTL}}
	}
	check := client.Op{Op: client.OpCheck, Key: key, PrevIndex: c.Old.Index}
	switch {
	case c.Old.Dir && c.New == nil:
		return []client.Op{check, {Op: client.OpDelete, Key: key, Dir: true}}
	case c.Old.Dir:
		return []client.Op{check, {Op: client.OpUpdate, Key: key, Dir: true, TTL: c.New.TTL}}
	case c.New == nil:
		return []client.Op{{Op: client.OpCompareAndDelete, Key: key, PrevIndex: c.Old.Index}}
	}
	return []client.Op{{Op: client.OpCompareAndSwap, Key: key, Value: c.New.Value, TTL: c.New.TTL, PrevIndex: c.Old.Index}}
}
