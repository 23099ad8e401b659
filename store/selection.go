package store

import (
	"strings"

	"github.com/witan-kv/witan/store/internal/treekey"
)

// The fixed costs of reading, in the unit of Tree.Work.
const (
	keyWork  = 256  // for each key that is looked at, also a deleted one
	scanWork = 1024 // for each iterator that is opened
)

// Selection says which part of a Tree is read. The zero Selection is a v2 listing.
type Selection struct {
	After  Key  // start after this key, which need not exist; ignored unless it is below the directory
	Depth  int  // how many levels of a recursive tree are read; 0 means all
	Hidden bool // include nodes whose names begin with an underscore

	// Progress makes Next return a Skipped entry now and then while it passes
	// over hidden or deleted nodes, so that the caller can bound its work.
	Progress bool
}

// Select narrows the tree. It is called at most once, before Next.
//
// If s.After lies in subdirectories, reading continues inside them. Select
// returns those directories, the outermost first; Next does not return them.
// The error is an *Error.
func (t *Tree) Select(s Selection) (entered []*Node, err error) {
	t.selection = s
	if s.Progress {
		t.partial = firstPartialPage
	}
	for i := range t.sources {
		t.sources[i].view.ScanTombstones = s.Progress
	}
	for {
		dir := &t.open[len(t.open)-1]
		if dir.dir == s.After || !dir.dir.Contains(s.After) {
			return entered, nil
		}
		name, _, _ := strings.Cut(s.After.path[len(dir.dir.path)+1:], "/")
		child := dir.dir.Child(name)
		for i := range dir.cursors {
			dir.cursors[i].next = treekey.Node(child.path) + "\x00"
		}
		if !t.descends() || child.Hidden() && !s.Hidden {
			return entered, nil
		}
		n, err := t.enter(dir, child)
		if n == nil {
			return entered, err
		}
		entered = append(entered, n)
	}
}

// enter opens a child of dir and returns its node, or nil if it is no directory.
func (t *Tree) enter(dir *level, child Key) (*Node, error) {
	for i := range dir.cursors {
		p := dir.cursors[i].source
		r, found, err := p.view.record(child, t.at)
		if err != nil {
			return nil, p.store.unreadable(err)
		}
		if found && r.dir {
			t.open = append(t.open, level{dir: child, cursors: []childCursor{newChildCursor(p, child)}})
			return r.node(child, p.view.head.clock), nil
		}
	}
	return nil, nil
}

// descends reports whether the subdirectories of the innermost open directory are read.
func (t *Tree) descends() bool {
	return t.recursive && (t.selection.Depth == 0 || len(t.open) < t.selection.Depth)
}

// Work returns what reading the tree has cost so far: the bytes that were read,
// plus a fixed amount for each key and each directory.
func (t *Tree) Work() int { return t.work }
