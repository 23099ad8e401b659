// Package lasting keeps the replaced versions of a tree's keys for weeks, in bounded memory. It is an undo log:
// with the present tree it gives the tree at an index that the history has long passed.
//
// Two invariants make every answer right, whatever has been dropped:
//
//   - A version carries the indexes between which it was current, so it is right by itself.
//   - Every change of a key above Floor, and above the mark "lost" of the nearest node on the key's path, is in the
//     log. Only from there on does a missing version mean that the key did not exist. Before, its past is unknown.
//
// So a change may be dropped at any time if that mark is raised, and a node if its parent takes over the mark.
// What is dropped is only policy (evict.go), and replicas need not agree on it.
//
// A path is "" for the root, and otherwise has the form "/a/b". Versions are opaque.
package lasting

import (
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/timeindex"
)

// Change is what one event did to one key. The new version is the Old of the next change, or is in the present tree.
type Change struct {
	Index    uint64
	Old      string // the version that was replaced, or "" if the key did not exist
	OldIndex uint64 // at which Old was written

	Time      int64 // Unix milliseconds, or 0
	User      string
	Above     uint16 // bytes by which the path of the event is shorter, if a directory above the key was removed
	Action    uint8  // 0 if the key's history does not show the event
	Removes   bool
	Continues bool // the event before it is of the same batch
}

// The memory that a node and a change take beside their strings.
const (
	nodeBytes   = 192
	changeBytes = 96
)

func (c *Change) bytes() int { return changeBytes + len(c.Old) + len(c.User) }

// node is a path that has changed, or that leads to such a path.
type node struct {
	path     string
	children []*node
	changes  []Change // ascending
	lost     uint64   // the last change that is missing, of this key or of a key below it that has no nearer node
	busy     bool     // it has been cut for room, or changes from cut to cut; see Admits
	crowded  bool     // its subtree has been cut for room
	dirty    bool     // lost is not in the journal yet

	size int    // of the subtree; set by measure
	life uint64 // the most indexes for which a key of the subtree has existed; set by measure
}

// Log is the lasting versions of one store. It is not safe for concurrent use.
type Log struct {
	nodes       map[string]*node // with all ancestors
	size, limit int              // bytes
	allowance   int              // bytes that busy nodes may still add
	cuts        [2]uint64        // the indexes of the last two cuts for room, the newer first
	cutsInTick  int

	floor   uint64
	age     time.Duration   // for how long the log has been in use
	marks   []mark          // ascending
	last    timeindex.Stamp // of the last command that had a time
	settled uint64          // versions up to this index are older than settleTime

	journal journal
}

// New returns an empty log of at most limit bytes, for a tree that is at the index floor.
func New(floor uint64, limit int) *Log {
	return &Log{
		nodes: map[string]*node{"": {}}, size: nodeBytes, limit: limit, floor: floor, settled: floor,
		journal: journal{rewrite: true},
	}
}

// Floor returns the lowest index about which the log knows anything.
func (l *Log) Floor() uint64 { return l.floor }

func parent(path string) string { return path[:strings.LastIndexByte(path, '/')] }

// nearest returns the node of path, or else of its nearest ancestor.
func (l *Log) nearest(path string) *node {
	for ; ; path = parent(path) {
		if n := l.nodes[path]; n != nil {
			return n
		}
	}
}

// node returns the node of path. A new node inherits the mark that has covered its path so far.
func (l *Log) node(path string) *node {
	n := l.nodes[path]
	if n == nil {
		above := l.node(parent(path))
		n = &node{path: strings.Clone(path)}
		l.nodes[n.path], above.children = n, append(above.children, n)
		l.size += nodeBytes + len(path)
		l.lose(n, above.lost)
	}
	return n
}

func (n *node) walk(visit func(*node)) {
	visit(n)
	for _, child := range n.children {
		child.walk(visit)
	}
}

// Add keeps a change, which must be newer than the others of its key.
func (l *Log) Add(path string, c Change) {
	n := l.node(path)
	if len(n.changes) == maxChanges {
		l.dropOldest(n, maxChanges/4)
		n.busy = true
	}
	n.changes = append(n.changes, c)
	l.size += c.bytes()
	if !l.journal.rewrite {
		b := l.journal.pending
		if needed := len(path) + c.bytes(); cap(b)-len(b) < needed {
			b = slices.Grow(b, len(b)+needed) // append would grow by quarters, and copy all five times
		}
		l.journal.pending = appendChange(b, path, &c)
	}
}

// Lose notes a change that is not kept. name is path or a directory above it, and is what readers are told.
func (l *Log) Lose(name, path string, index uint64) {
	n := l.nearest(path)
	if len(n.path) < len(name) {
		n = l.node(name)
	}
	l.lose(n, index)
}

// LoseBelow notes that any key below dir may have changed.
func (l *Log) LoseBelow(dir string, index uint64) {
	l.node(dir).walk(func(n *node) { l.lose(n, index) })
}

func (l *Log) lose(n *node, index uint64) {
	if index <= n.lost {
		return
	}
	if n.lost = index; !n.dirty && !l.journal.rewrite {
		n.dirty, l.journal.dirty = true, append(l.journal.dirty, n)
	}
}

// dropOldest drops the first count changes of n. It copies the others, because readers may hold the slice.
func (l *Log) dropOldest(n *node, count int) {
	if count == 0 {
		return
	}
	l.lose(n, n.changes[count-1].Index)
	l.size -= bytesOf(n.changes[:count])
	n.changes = slices.Concat(n.changes[count:])
}

func bytesOf(changes []Change) (sum int) {
	for i := range changes {
		sum += changes[i].bytes()
	}
	return sum
}
