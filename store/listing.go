package store

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
	"github.com/witan-kv/witan/store/internal/wire"
)

const (
	// treePage is the approximate number of bytes of one directory that a Tree buffers.
	treePage = 64 << 10

	// firstPartialPage is the size of the first page if the caller may stop early, as one that wants the
	// head of a queue. Each further page is twice as large.
	firstPartialPage = 1 << 10

	// treePages is the number of pages kept for nested directories. Further pages are dropped on
	// the way down, and read again later.
	treePages = 4

	// maxScannedBytes ends a page early if most of the scanned data is not buffered, as with large
	// values and hidden nodes.
	maxScannedBytes = 1 << 20

	// childOverhead is the size of a buffered child beside its key and value.
	childOverhead = 64

	// shortPage is the most children that a page holds before it looks for room in longPages.
	shortPage = 16
)

// longPages has the empty pages of directories that were read to their end, as *[]child. Growing a new page is
// a tenth of the cost of a listing.
var longPages sync.Pool

// Tree is a cursor over the listing of a directory: its children or all its descendants, by default
// without hidden nodes. It reads page by page at one index, and is not affected by concurrent
// writes. It is not safe for concurrent use.
//
// An open Tree keeps its versions on disk and blocks Store.Close. It holds no Badger iterator
// between calls, so a slow reader costs little memory.
type Tree struct {
	recursive bool
	selection Selection
	work      int
	at        uint64
	sources   []source
	page      int     // treePage, except in tests
	partial   int     // 0, or a smaller size for the next page
	open      []level // the directories that are being read, the innermost last
	held      int     // bytes buffered in their pages
	entry     Entry   // the last one returned
	from      *source // where it was read

	watch     func(context.Context) (context.Context, func()) // see WatchWith
	reading   context.Context                                 // its results, once it has been called
	stopWatch func()

	// Room for a small listing of one store, which is the common one, so that it is one allocation.
	firstSource [1]source
	firstLevel  [1]level
	firstCursor [1]childCursor
	firstPage   [2]child
}

// Entry is a node of a Tree.
type Entry struct {
	Node  Node // without Nodes
	Level int  // 1 for a child of the directory that is listed

	// Large is the length of a value that is longer than a page, and otherwise 0. Such a value is
	// omitted from Node, so that a slow reader does not hold it. Tree.Value reads it.
	Large int

	// Skipped marks an entry that is not a node, and only reports that all keys up to Node.Key were
	// read. See Selection.Progress.
	Skipped bool
}

// source is one of the stores that a Tree reads.
type source struct {
	store *Store
	view  view
}

// level is a directory that is being read. Only the root can have more than one cursor.
type level struct {
	dir     Key
	cursors []childCursor
}

// childCursor reads the children of one directory in one store, sorted by name.
type childCursor struct {
	source *source
	prefix int    // length of the common prefix of their database keys
	next   string // database key at which the next page starts
	end    string // end of their key range
	more   bool   // there may be another page
	page   []child
	taken  int // children of the page that were already returned
}

// child is a buffered node record. A large value is cut off.
type child struct {
	mvcc.Mutation
	large int // length of the value that was cut off
}

func (c *child) size() int { return len(c.Key) + len(c.Value) + childOverhead }

// newTree returns the tree below dir. The tree releases the views.
func newTree(sources []source, dir Key, recursive bool, at uint64) *Tree {
	t := &Tree{recursive: recursive, at: at, page: treePage}
	t.sources = append(t.firstSource[:0], sources...)
	cursors := t.firstCursor[:0]
	for i := range t.sources {
		cursors = append(cursors, newChildCursor(&t.sources[i], dir))
	}
	if len(cursors) > 0 {
		cursors[0].page = t.firstPage[:0]
	}
	t.open = append(t.firstLevel[:0], level{dir: dir, cursors: cursors})
	return t
}

func newChildCursor(p *source, dir Key) childCursor {
	prefix, end := treekey.ChildRange(dir.path)
	return childCursor{source: p, prefix: len(prefix), next: prefix, end: end, more: true}
}

// add appends c to the page.
func (r *childCursor) add(c child) {
	if len(r.page) == shortPage && cap(r.page) < 2*shortPage {
		if long, ok := longPages.Get().(*[]child); ok {
			r.page = append(*long, r.page...)
		}
	}
	r.page = append(r.page, c)
}

// recycle gives away the pages of a directory whose children have all been taken.
func (l *level) recycle() {
	for i := range l.cursors {
		if r := &l.cursors[i]; cap(r.page) >= 2*shortPage {
			longPages.Put(new(r.page[:0]))
			r.page, r.taken = nil, 0
		}
	}
}

// WatchWith lets the owner of the disk end a slow listing. A listing that goes beyond its first page calls watch, and
// fails when the context that watch returns ends.
func (t *Tree) WatchWith(watch func(context.Context) (_ context.Context, stop func())) {
	t.watch = watch
}

// givenUp returns why the listing must end, or nil.
func (t *Tree) givenUp() error {
	if t.watch == nil || t.work < treePage {
		return nil
	}
	if t.reading == nil {
		t.reading, t.stopWatch = t.watch(context.Background())
	}
	return context.Cause(t.reading)
}

// Close releases the tree's views. It may be called more than once.
func (t *Tree) Close() {
	if t.stopWatch != nil {
		t.stopWatch()
	}
	for i := range t.sources {
		t.sources[i].view.Release()
	}
	t.sources, t.open = nil, nil
}

// Next returns the next node, parents before their children, or nil at the end. The entry is valid
// until the next call. An error is an *Error and ends the listing.
func (t *Tree) Next() (*Entry, error) {
	for len(t.open) > 0 {
		dir := &t.open[len(t.open)-1]
		r, err := t.lowest(dir)
		if err != nil {
			return nil, err
		}
		if r == nil {
			dir.recycle()
			t.open = t.open[:len(t.open)-1]
			continue
		}
		if err = t.givenUp(); err == nil {
			err = t.take(dir, r)
		}
		if err != nil {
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

// lowest returns the cursor that has the directory's next child, or nil after the last child.
func (t *Tree) lowest(dir *level) (*childCursor, error) {
	var first *childCursor
	for i := range dir.cursors {
		r := &dir.cursors[i]
		for r.taken == len(r.page) && r.more {
			if err := t.fill(r, t.page/len(dir.cursors)); err != nil {
				return nil, r.source.store.unreadable(err)
			}
		}
		if r.taken < len(r.page) && (first == nil || r.page[r.taken].Key < first.page[first.taken].Key) {
			first = r
		}
	}
	return first, nil
}

// fill reads a cursor's next page, of about size bytes.
func (t *Tree) fill(r *childCursor, size int) error {
	if err := r.source.store.interrupted(nil)(); err != nil {
		return err
	}
	r.page, r.taken, r.more = r.page[:0], 0, false
	if t.partial > 0 {
		size, t.partial = min(size, t.partial), min(2*t.partial, t.page)
	}
	var held, scanned int
	var failed error
	err := r.source.view.scanChildren(r.next, r.end, t.at, func(key string, v mvcc.Version) bool {
		scanned += len(key) + len(v.Value) + keyWork
		listed := !v.Tombstone && (key[r.prefix] != '_' || t.selection.Hidden)
		if listed {
			c := child{Mutation: mvcc.Mutation{Key: key, Version: v}}
			if failed = c.cut(t.page); failed != nil {
				return false
			}
			r.add(c)
			held += c.size()
		}
		if r.more = held >= size || scanned >= maxScannedBytes; r.more {
			r.next = key + "\x00"
		}
		if r.more && !listed && t.selection.Progress {
			c := child{Mutation: mvcc.Mutation{Key: key, Version: mvcc.Version{Tombstone: true}}}
			r.add(c)
			held += c.size()
		}
		return !r.more
	})
	t.held += held
	t.work += scanned + scanWork
	if err == nil {
		err = failed
	}
	return err
}

// cut drops the value if it is longer than limit.
func (c *child) cut(limit int) error {
	if len(c.Value) <= limit {
		return nil
	}
	r, err := decodeRecord(c.Value, c.Index)
	if err != nil {
		return fmt.Errorf("store: read node: %w", err)
	}
	if len(r.value) > limit {
		c.large = len(r.value)
		c.Value = strings.Clone(c.Value[:len(c.Value)-c.large])
	}
	return nil
}

// take moves a cursor's next child into t.entry.
func (t *Tree) take(dir *level, r *childCursor) error {
	c := r.page[r.taken]
	r.page[r.taken] = child{}
	r.taken++
	t.held -= c.size()
	if c.Tombstone {
		t.entry = Entry{Node: Node{Key: dir.dir.Child(c.Key[r.prefix:])}, Level: len(t.open), Skipped: true}
		return nil
	}
	found, err := decodeRecord(c.Value, c.Index)
	if err != nil {
		return fmt.Errorf("store: read node: %w", err)
	}
	t.from = r.source
	t.entry = Entry{
		Node:  *found.node(dir.dir.Child(c.Key[r.prefix:]), r.source.view.head.clock),
		Level: len(t.open), Large: c.large,
	}
	return nil
}

// drop frees a directory's pages, and rewinds its cursors to the first child not yet returned.
func (t *Tree) drop(dir *level) {
	for i := range dir.cursors {
		r := &dir.cursors[i]
		if r.taken == len(r.page) {
			continue
		}
		r.next, r.more = r.page[r.taken].Key, true
		for _, c := range r.page[r.taken:] {
			t.held -= c.size()
		}
		r.page, r.taken = nil, 0
	}
}
