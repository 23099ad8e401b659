package treefile

import (
	"path"
	"slices"
	"strings"
)

// maxHeldBytes bounds the memory of a ListOrder. A longer list stays in the server's order.
const maxHeldBytes = 64 << 20

// ListOrder passes on the nodes of a listing, with the items of each list in their order: the
// server sorts names as text, so that 10 comes before 2. A list is a directory with the name 0.
type ListOrder[T any] struct {
	Visit func(T) error

	dir   string // of the list that is held back, with a final slash
	held  []heldNode[T]
	bytes int
}

type heldNode[T any] struct {
	key  string
	node T
}

// Add takes the next node of a depth-first listing.
func (o *ListOrder[T]) Add(key, value string, node T) error {
	const overhead = 128
	if !strings.HasPrefix(key, o.dir) {
		if err := o.Flush(); err != nil {
			return err
		}
	}
	if o.dir == "" {
		dir, name := path.Split(key)
		if name != "0" {
			return o.Visit(node)
		}
		o.dir = dir
	}
	o.held = append(o.held, heldNode[T]{key, node})
	if o.bytes += len(key) + len(value) + overhead; o.bytes > maxHeldBytes {
		return o.release()
	}
	return nil
}

// Flush passes on what is held back. Call it after the last node.
func (o *ListOrder[T]) Flush() error {
	slices.SortFunc(o.held, func(a, b heldNode[T]) int { return CompareKeys(a.key, b.key) })
	return o.release()
}

func (o *ListOrder[T]) release() error {
	held := o.held
	o.dir, o.held, o.bytes = "", nil, 0
	for _, h := range held {
		if err := o.Visit(h.node); err != nil {
			return err
		}
	}
	return nil
}
