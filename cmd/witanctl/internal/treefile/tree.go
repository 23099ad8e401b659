package treefile

import (
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/flatten"
	"github.com/witan-kv/witan/internal/undo"
)

// Node is a key or a directory. Its key is as its Layout says. Only nodes that were read from a cluster, and the
// positions of subscribers, have an Index.
type Node = undo.Node

// Tree is nodes at and below one root, in the order of its layout. The directory "/" is never
// among them. Its nodes do not change.
type Tree struct {
	Layout Layout
	Root   string
	Index  uint64 // at which it was read; 0 if unknown

	Unknown []string // the keys at or below which a tree of the past may lack nodes
	// Those of Unknown that hide only expiring keys, and those whose versions were evicted or forgotten.
	Expiring, Lost []string

	records  records
	refs     []ref
	from, to string // the prefix of all stored keys, and what replaces it

	lists    flatten.Lists // of a plain document
	listRoot string        // what replaces the first slash in the keys of that document

	variables map[string]setting // the first key, after listRoot, of each variable of a small plain document
}

// New returns an empty tree.
func New(l Layout, root string) *Tree { return &Tree{Layout: l, Root: l.Key(root)} }

// Clean returns a key as v2 stores it.
func Clean(key string) string {
	if strings.HasPrefix(key, "/") {
		return path.Clean(key)
	}
	return path.Clean("/" + key)
}

// Len returns the number of nodes.
func (t *Tree) Len() int { return len(t.refs) }

// At returns the node at position i.
func (t *Tree) At(i int) Node {
	n := t.records.get(t.refs[i]).Node
	if t.from != t.to {
		n.Key = t.to + n.Key[len(t.from):]
	}
	return n
}

// All yields the nodes in order.
func (t *Tree) All() iter.Seq[Node] {
	return func(yield func(Node) bool) {
		for i := range t.Len() {
			if !yield(t.At(i)) {
				return
			}
		}
	}
}

// Find returns the position of a key, or where it would be.
func (t *Tree) Find(key string) (position int, found bool) {
	if t.from != t.to {
		if !strings.HasPrefix(key, t.to) || t.Layout == V2 && !Within(key, t.to) {
			return max(t.Layout.Compare(key, t.to), 0) * t.Len(), false
		}
		key = t.from + key[len(t.to):]
	}
	var stored []byte
	return slices.BinarySearchFunc(t.refs, []byte(key), func(r ref, key []byte) int {
		stored = t.records.key(r, stored)
		return t.Layout.compareBytes(stored, key)
	})
}

// ListOf returns the outermost list of the document that replaces a key, as flatten.Lists spells it. The tree need not
// have the key.
func (t *Tree) ListOf(key string) (list string, found bool) {
	rest, below := strings.CutPrefix(key, t.listRoot)
	if !below || len(t.lists) == 0 {
		return "", false
	}
	if list, found = t.lists.Find("/" + rest); !found {
		return "", false
	}
	return t.listRoot + list[1:], true
}

// Lists returns all lists of the document in order, spelled as by ListOf.
func (t *Tree) Lists() []string {
	var lists []string
	for list := range t.lists {
		lists = append(lists, t.listRoot+list[1:])
	}
	slices.Sort(lists)
	return lists
}

// WithNodes returns the tree with the nodes of b in place of its own.
func (t *Tree) WithNodes(b *Builder) *Tree {
	other, nodes := *t, b.Tree(t.Layout, t.Root)
	other.records, other.refs = nodes.records, nodes.refs
	other.from, other.to = "", ""
	return &other
}

// Moved returns the tree with another root. It shares the memory of t.
func (t *Tree) Moved(root string) (*Tree, error) {
	if t.Layout == V3 {
		return t.movedV3(root)
	}
	moved := *t
	moved.Root, moved.listRoot = Clean(root), Below(Clean(root))
	if moved.Root == t.Root || t.Len() == 0 {
		return &moved, nil
	}
	if t.from == t.to {
		moved.from = strings.TrimSuffix(t.Root, "/")
	}
	moved.to = strings.TrimSuffix(moved.Root, "/")
	switch {
	case moved.Root == "/" && !t.At(0).Dir:
		return nil, errBothKinds("/")
	case moved.Root == "/":
		moved.refs = t.refs[1:]
	case t.Root == "/":
		var top records
		r := top.add(record{Node: Node{Key: moved.from, Dir: true}})
		r.chunk = uint32(len(t.records.chunks))
		moved.records = records{chunks: slices.Concat(t.records.chunks, top.chunks)}
		moved.refs = slices.Concat([]ref{r}, t.refs)
	}
	return &moved, nil
}

// Narrowed returns the tree with the deepest root that leaves out nothing but the permanent
// directories above it. Comparing it with a cluster then needs no rights on other keys.
func (t *Tree) Narrowed() *Tree {
	if t.Layout == V3 {
		return t.narrowedV3()
	}
	narrow := *t
	for i := 0; i < t.Len() && Within(t.At(t.Len()-1).Key, t.At(i).Key); i++ {
		n := t.At(i)
		if _, isItem := t.ListOf(n.Key); isItem { // the stored items beside it must be seen
			break
		}
		narrow.Root, narrow.refs = n.Key, t.refs[i:]
		if n.TTL > 0 {
			break
		}
	}
	if t.from != t.to && narrow.Root != t.Root {
		narrow.from, narrow.to = t.from+narrow.Root[len(t.to):], narrow.Root
	}
	return &narrow
}
