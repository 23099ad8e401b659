package store

import (
	"fmt"
	"strings"

	"github.com/witan-kv/witan/store/internal/wire"
)

const (
	// treePage is about how much of a directory is in memory while a tree is read.
	treePage = 64 << 10

	// treePages is how many pages of directories below one another are kept.
	// Beyond that they are dropped and read again.
	treePages = 4

	// maxScannedBytes ends a page that holds little of what was looked at: large
	// values or hidden nodes.
	maxScannedBytes = 1 << 20

	// childOverhead is what a child takes in a page beside its texts.
	childOverhead = 64
)

// Tree is what a listing shows of a directory: its children and, if it is
// recursive, all below them; hidden ones are left out. It is read node by node, as
// it was at one index, whatever is written meanwhile, and is never in memory as a
// whole. It is used by one goroutine.
//
// Until it is closed the versions it reads stay on the disk and its stores
// cannot be closed. No iterator of a database waits for its reader.
type Tree struct {
	recursive bool
	selection Selection
	work      int
	at        uint64
	sources   []source
	page      int     // treePage, but in tests
	open      []level // the directories that are being read, the innermost last
	held      int     // bytes of what their pages still have
	entry     Entry   // the last one returned
	from      *source // where it was read
}

// Entry is a node of a Tree.
type Entry struct {
	Node  Node // without Nodes
	Level int  // 1 for a child of the directory that is listed

	// Large is the length of a value that is longer than a page and therefore left out
	// of Node, so that a slow reader does not hold it, else 0. Tree.Value reads it.
	Large int

	// Skipped marks an entry that is no node of the listing. It only says that
	// everything up to Node.Key was read. See Selection.Progress.
	Skipped bool
}

// source is what one store has of a tree.
type source struct {
	store *Store
	view  view
}

// level is a directory that is being read. Only the root may have a row in more
// than one store.
type level struct {
	dir     Key
	cursors []childCursor
}

// childCursor is the children that a directory has in one store, in order of their names.
type childCursor struct {
	source *source
	prefix int    // length of what all their places begin with
	next   string // the place to read on from
	end    string // the first place after them
	more   bool   // there may be places left to read
	page   []child
	taken  int // how many of the page were returned
}

// child is what is at a place. Of a record with a large value it has only the beginning.
type child struct {
	mutation
	large int // length of the value that was cut off
}

func (c *child) size() int { return len(c.place) + len(c.value) + childOverhead }

// newTree returns the tree below dir. The tree releases the views.
func newTree(parts []source, dir Key, recursive bool, at uint64) *Tree {
	t := &Tree{recursive: recursive, at: at, sources: parts, page: treePage}
	rows := make([]childCursor, 0, len(parts))
	for i := range parts {
		rows = append(rows, newChildCursor(&parts[i], dir))
	}
	t.open = append(t.open, level{dir: dir, cursors: rows})
	return t
}

func newChildCursor(p *source, dir Key) childCursor {
	prefix := childrenPrefix(dir)
	return childCursor{source: p, prefix: len(prefix), next: prefix, end: after(prefix), more: true}
}

// Close lets go of the tree.
func (t *Tree) Close() {
	for i := range t.sources {
		t.sources[i].view.release()
	}
	t.sources, t.open = nil, nil
}

// Next returns the next node, a directory before what is in it, or nil at the
// end. It is valid until the next call. An error, which is an *Error, ends the tree.
func (t *Tree) Next() (*Entry, error) {
	for len(t.open) > 0 {
		dir := &t.open[len(t.open)-1]
		r, err := t.lowest(dir)
		if err != nil {
			return nil, err
		}
		if r == nil {
			t.open = t.open[:len(t.open)-1]
			continue
		}
		if err := t.take(dir, r); err != nil {
			return nil, r.source.store.unreadable(err)
		}
		if t.descends() && t.entry.Node.Dir {
			if t.held > treePages*t.page {
				t.drop(dir)
			}
			t.open = append(t.open, level{dir: t.entry.Node.Key, cursors: []childCursor{newChildCursor(r.source, t.entry.Node.Key)}})
		}
		return &t.entry, nil
	}
	return nil, nil
}

// Value reads the large value of the entry that Next has returned last.
func (t *Tree) Value() (string, error) {
	r, found, err := t.from.view.record(t.entry.Node.Key, t.at)
	if err == nil && !found {
		err = fmt.Errorf("store: read node: %w", wire.ErrMalformed)
	}
	if err != nil {
		return "", t.from.store.unreadable(err)
	}
	return r.value, nil
}

// ReadAll reads what is left of a tree that is known to be small, and returns the
// children of the directory, those of recursive listings with their own.
func (t *Tree) ReadAll() ([]*Node, error) {
	var root Node
	dirs := []*Node{&root} // by level
	for {
		e, err := t.Next()
		if err != nil || e == nil {
			return root.Nodes, err
		}
		n := e.Node
		if e.Large > 0 {
			if n.Value, err = t.Value(); err != nil {
				return nil, err
			}
		}
		parent := dirs[e.Level-1]
		parent.Nodes = append(parent.Nodes, &n)
		dirs = append(dirs[:e.Level], &n)
	}
}

// lowest returns the row with the next child of a directory, nil after the last one.
func (t *Tree) lowest(dir *level) (*childCursor, error) {
	var first *childCursor
	for i := range dir.cursors {
		r := &dir.cursors[i]
		for r.taken == len(r.page) && r.more {
			if err := t.fill(r, t.page/len(dir.cursors)); err != nil {
				return nil, r.source.store.unreadable(err)
			}
		}
		if r.taken < len(r.page) && (first == nil || r.page[r.taken].place < first.page[first.taken].place) {
			first = r
		}
	}
	return first, nil
}

// fill reads the next page of a row, of about so many bytes.
func (t *Tree) fill(r *childCursor, size int) error {
	if err := r.source.store.interrupted(nil)(); err != nil {
		return err
	}
	r.page, r.taken, r.more = r.page[:0], 0, false
	var held, looked int
	var failed error
	since := r.source.view.head.removals.since(parentOf(r.next), t.at)
	err := r.source.view.scanSince(r.next, r.end, t.at, since, func(place string, v version) bool {
		looked += len(place) + len(v.value) + keyWork
		listed := !v.gone && (place[r.prefix] != '_' || t.selection.Hidden)
		if listed {
			c := child{mutation: mutation{place, v}}
			if failed = c.cut(t.page); failed != nil {
				return false
			}
			r.page = append(r.page, c)
			held += c.size()
		}
		if r.more = held >= size || looked >= maxScannedBytes; r.more {
			r.next = place + "\x00"
		}
		if r.more && !listed && t.selection.Progress {
			c := child{mutation: mutation{place, version{gone: true}}}
			r.page = append(r.page, c)
			held += c.size()
		}
		return !r.more
	})
	t.held += held
	t.work += looked + scanWork
	if err == nil {
		err = failed
	}
	return err
}

// cut leaves a value out that is longer than limit.
func (c *child) cut(limit int) error {
	if len(c.value) <= limit {
		return nil
	}
	r, err := decodeRecord(c.value, c.index)
	if err != nil {
		return fmt.Errorf("store: read node: %w", err)
	}
	if len(r.value) > limit {
		c.large = len(r.value)
		c.value = strings.Clone(c.value[:len(c.value)-c.large])
	}
	return nil
}

// take makes the next child of a row the entry.
func (t *Tree) take(dir *level, r *childCursor) error {
	c := r.page[r.taken]
	r.page[r.taken] = child{}
	r.taken++
	t.held -= c.size()
	if c.gone {
		t.entry = Entry{Node: Node{Key: dir.dir.Child(c.place[r.prefix:])}, Level: len(t.open), Skipped: true}
		return nil
	}
	found, err := decodeRecord(c.value, c.index)
	if err != nil {
		return fmt.Errorf("store: read node: %w", err)
	}
	t.from = r.source
	t.entry = Entry{
		Node:  *found.node(dir.dir.Child(c.place[r.prefix:]), r.source.view.head.clock),
		Level: len(t.open), Large: c.large,
	}
	return nil
}

// drop forgets what the pages of a directory still have, to be read again.
func (t *Tree) drop(dir *level) {
	for i := range dir.cursors {
		r := &dir.cursors[i]
		if r.taken == len(r.page) {
			continue
		}
		r.next, r.more = r.page[r.taken].place, true
		for _, c := range r.page[r.taken:] {
			t.held -= c.size()
		}
		r.page, r.taken = nil, 0
	}
}
