package treefile

import (
	"fmt"
	"path"
	"strings"
)

// maxTTL is the longest TTL that the server accepts, in seconds.
const maxTTL int64 = 7_000_000_000

// Node is a key or a directory.
type Node struct {
	Key   string // a clean, absolute path
	Value string // any bytes
	Dir   bool
	TTL   int64  // seconds left; 0 for none
	Index uint64 // modifiedIndex; only for nodes read from a cluster
}

// Tree is the nodes at and below one path. The directory "/" is never among them.
type Tree struct {
	Root  string
	Index uint64 // at which it was read; 0 if unknown
	Nodes map[string]Node
}

// New returns an empty tree.
func New(root string) *Tree { return &Tree{Root: Clean(root), Nodes: map[string]Node{}} }

// Clean returns a key as the server stores it.
func Clean(key string) string { return path.Clean("/" + key) }

// Within reports whether key is dir or lies below it. Both must be clean.
func Within(key, dir string) bool {
	return dir == "/" || key == dir || strings.HasPrefix(key, dir+"/")
}

// Moved returns a copy of the tree with another root.
func (t *Tree) Moved(root string) (*Tree, error) {
	moved := New(root)
	moved.Index = t.Index
	for _, n := range t.Nodes {
		n.Key = path.Join(moved.Root, strings.TrimPrefix(n.Key, t.Root))
		if err := moved.add(n); err != nil {
			return nil, err
		}
	}
	return moved, nil
}

// add inserts a node and the missing directories between it and the root.
func (t *Tree) add(n Node) error {
	old, exists := t.Nodes[n.Key]
	switch {
	case !Within(n.Key, t.Root):
		return fmt.Errorf("%q is not below the root %q", n.Key, t.Root)
	case n.Key == "/" && n.Dir:
		return nil
	case n.Key == "/", n.Dir && n.Value != "", exists && old.Dir != n.Dir:
		return fmt.Errorf("%q is a directory and cannot also have a value", n.Key)
	case exists && !n.Dir:
		return fmt.Errorf("%q occurs twice", n.Key)
	case n.TTL < 0 || n.TTL > maxTTL:
		return fmt.Errorf("%q has a TTL that is not between 0 and %d", n.Key, maxTTL)
	}
	t.Nodes[n.Key] = n
	if parent := path.Dir(n.Key); n.Key != t.Root && !t.Nodes[parent].Dir {
		return t.add(Node{Key: parent, Dir: true})
	}
	return nil
}
