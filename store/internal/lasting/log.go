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
// What is dropped is only policy (evict.go), and replicas need not agree on it. There is a mark for each
// changelist.Cause, so that a reader can tell a past lock from a lost setting.
//
// One thing is not exact: a long run of writes of an equal value is one version, with the indexes of its oldest write.
//
// A path is "" for the root, and otherwise has the form "/a/b". Versions are opaque.
package lasting

import (
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store/timeindex"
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
	Equal     bool // the new version has the value of Old
	Expires   bool // the new version has a TTL, and so may not be kept
	Forgotten bool // the key existed, but Old has been erased

	Lead, Trail uint16 // by how much the first and the last index of its batch differ from Index

	// Edits is how many events of its batch have changed a key without a TTL, or 0 if that is unknown. It is not stored.
	Edits uint16
}

// First returns the first index of the change's batch.
func (c *Change) First() uint64 { return c.Index - uint64(c.Lead) }

// Last returns the last index of the change's batch.
func (c *Change) Last() uint64 { return c.Index + uint64(c.Trail) }

// losses has, by cause, the index of the last change that is missing for that cause or a worse one.
type losses [changelist.Lost + 1]uint64

// any returns the index of the last change that is missing.
func (m losses) any() uint64 { return m[changelist.Expiring] }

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
	lost     losses   // of this key, and of the keys below it that have no nearer node
	busy     bool     // it has been cut for room, or changes from cut to cut; see Admits
	crowded  bool     // its subtree has been cut for room
	dirty    bool     // lost or pace is not in the journal yet
	extended bool     // nor is the new end of the last change; see Extend
	shared   bool     // a reader may hold changes, so they must be copied before they are modified

	presumedExpiring bool // its Unkept mark probably comes from a TTL; see InferCauses

	pace       pace
	day, today uint16 // the day of the last change, and the changes on that day

	// Only Shrink and InferCauses use these.
	tier         tier
	size, values int32 // bytes of the subtree, and of its old versions
	doomed       int32 // how many changes go; with one more, the node goes too
}

// Log is the lasting versions of one store. It is not safe for concurrent use.
type Log struct {
	nodes       map[string]*node // with all ancestors
	size, limit int              // bytes
	allowance   int              // bytes that busy nodes may still add
	cuts        [2]uint64        // the indexes of the last two cuts for room, the newer first
	recentCuts  int              // up to floodCuts; each tick takes one off
	evicted     uint64           // see TakeEvicted

	floor   uint64
	age     time.Duration   // for how long the log has been in use
	marks   []mark          // ascending
	last    timeindex.Stamp // of the last command that had a time
	settled uint64          // versions up to this index are older than settleTime

	journal journal
	details bool // the journal has the format formats.LastingDetails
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
		for cause, index := range above.lost {
			l.lose(n, index, changelist.Cause(cause))
		}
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
	if !c.Equal {
		l.count(n, c.Time, len(c.Old))
	}
	l.add(n, &c)
}

func (l *Log) add(n *node, c *Change) {
	if len(n.changes) == maxChanges {
		l.evict(n, maxChanges/4)
	}
	l.recordExtension(n)
	n.presumedExpiring = false
	n.changes = append(n.changes, *c)
	l.size += c.bytes()
	l.record(n.path, c)
}

// equalBytes is how much the writes of an equal value may take after each real change of a key.
const equalBytes = 512

// Extend takes a write of an equal value without using more memory, and reports whether it could. It lets c replace
// the key's last change, which keeps its old version. So a job that writes the same values again evicts nothing.
func (l *Log) Extend(path string, c Change) bool {
	n := l.nodes[path]
	if n == nil || len(n.changes) == 0 || n.last().Index != c.OldIndex {
		return false
	}
	for i, run := len(n.changes)-1, 0; run < equalBytes; i-- {
		if i < 0 || !n.changes[i].Equal || n.changes[i].Forgotten {
			return false
		}
		run += n.changes[i].bytes()
	}
	l.replaceLast(n, &c)
	n.extended = true
	l.touch(n)
	return true
}

func (n *node) last() *Change { return &n.changes[len(n.changes)-1] }

func (l *Log) replaceLast(n *node, c *Change) {
	n.unshare()
	last := n.last()
	c.Old, c.OldIndex = last.Old, last.OldIndex
	l.size += c.bytes() - last.bytes()
	*last = *c
}

func (n *node) unshare() {
	if n.shared {
		n.changes, n.shared = slices.Clone(n.changes), false
	}
}

// Forget erases the old versions of a key, and with recursive those below it, if secret says so. The changes stay,
// so that lists still show who wrote which key, and an undo knows what it cannot bring back.
func (l *Log) Forget(path string, recursive bool, secret func(version string) bool) {
	l.UseDetails()
	l.journal.startOver()
	erase := func(n *node) {
		n.unshare()
		for i := range n.changes {
			if c := &n.changes[i]; c.Old != "" && secret(c.Old) {
				l.size -= len(c.Old)
				c.Old, c.Forgotten = "", true
			}
		}
	}
	if n := l.nodes[path]; n != nil && recursive {
		n.walk(erase)
	} else if n != nil {
		erase(n)
	}
}

// Lose notes a change in a directory that keeps no versions. name is that directory, and is what readers are told.
func (l *Log) Lose(name, path string, index uint64) {
	n := l.nearest(path)
	if len(n.path) < len(name) {
		n = l.node(name)
	}
	l.lose(n, index, changelist.Unkept)
}

// LoseExpiring notes a change of a key that has a TTL. A busy directory stands for its new keys.
func (l *Log) LoseExpiring(path string, index uint64) {
	n := l.nearest(path)
	if !n.busy && n.path != path {
		n = l.node(path)
	}
	l.lose(n, index, changelist.Expiring)
}

// LoseBelow notes that any key below dir may have changed.
func (l *Log) LoseBelow(dir string, index uint64, cause changelist.Cause) {
	l.node(dir).walk(func(n *node) { l.lose(n, index, cause) })
	if cause == changelist.Lost {
		l.evicted++
	}
}

func (l *Log) lose(n *node, index uint64, cause changelist.Cause) {
	if index > n.lost[cause] {
		for c := range cause + 1 {
			n.lost[c] = max(n.lost[c], index)
		}
		l.touch(n)
	}
}

// dropOldest drops the first count changes of n. The others move to a new slice if a reader may hold the old one,
// or if most of it would be unused.
func (l *Log) dropOldest(n *node, count int) {
	if count == 0 {
		return
	}
	l.lose(n, n.changes[count-1].Index, n.cause())
	l.size -= bytesOf(n.changes[:count])
	if rest := n.changes[count:]; n.shared || 2*len(rest) < cap(n.changes) {
		n.changes, n.shared = slices.Concat(rest), false
	} else {
		n.changes = slices.Delete(n.changes, 0, count)
	}
}

func bytesOf(changes []Change) (sum int) {
	for i := range changes {
		sum += changes[i].bytes()
	}
	return sum
}
