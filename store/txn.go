package store

import (
	"fmt"
	"slices"
	"strings"
)

// txn is the work of one Apply: what it reads, and what it will have changed
// when it is published. Nothing of it is seen before, and all of it at once.
type txn struct {
	store  *Store
	view   view // the tree before the step
	head   head // as it will be
	staged []mutation
	old    bool // the command is one of before, and done as it was then

	time  int64       // Command.Time
	user  string      // Command.User
	batch *batchState // nil unless the command is a batch

	// Places emptied by this step, for the expiry of several nodes. It reads what
	// it has written, and all it writes is removals.
	deleted    map[string]struct{}
	hiddenDirs []Key // directories that it has removed with a removal noted

	err error // the first read that failed; nothing is published then
}

// prior is the node that a change finds.
type prior struct {
	record
	found bool
}

// begin starts the work of one command. The caller holds applyMu.
func (s *Store) begin(floor uint64) txn {
	h := s.kv.current()
	tx := txn{store: s, view: view{kv: &s.kv, db: s.kv.db, head: h}, head: h, staged: s.staged[:0]}
	tx.head.frontier = max(h.frontier, floor)
	return tx
}

// publish makes the step visible to readers and due to be written.
func (s *Store) publish(tx *txn) {
	for i := range tx.staged {
		tx.head.hash = s.digest.version(tx.head.hash, &tx.staged[i])
	}
	tx.head.hash = s.digest.position(&tx.head)
	s.commit.note(s.kv.publish(tx.staged, tx.head))
	clear(tx.staged)
	s.staged = tx.staged[:0]
}

// nextIndex returns the index that the next event gets: the lowest of this group's
// numbers above the frontier (design §3).
func (tx *txn) nextIndex() uint64 {
	groups, group := uint64(tx.store.opt.Groups), uint64(tx.store.opt.Group)
	n := tx.head.frontier + 1
	return n + (group+groups-n%groups)%groups
}

// refuse returns the answer to a client's mistake.
func (tx *txn) refuse(code Code, cause string) *Error {
	return &Error{Code: code, Cause: cause, Index: tx.head.frontier}
}

// checkKey refuses keys that no node may have.
func (tx *txn) checkKey(k Key) *Error {
	if k.IsRoot() {
		return tx.refuse(CodeRootReadOnly, "/")
	}
	check := Key.Check
	if tx.old {
		check = Key.checkLength
	}
	if e := check(k); e != nil {
		return tx.refuse(e.Code, e.Cause)
	}
	return nil
}

// get returns the node at k, which is not the root.
func (tx *txn) get(k Key) (r record, found bool) {
	if tx.batch != nil {
		return tx.getInBatch(k)
	}
	if tx.deleted != nil && tx.isDeleted(nodePlace(k), k) {
		return record{}, false
	}
	r, found, err := tx.view.record(k, tx.view.head.frontier)
	tx.fail(err)
	return r, found
}

func (tx *txn) fail(err error) {
	if tx.err == nil {
		tx.err = err
	}
}

// missing says why there is no node at k: the nearest ancestor that exists tells
// which component is the first to be missing or to be no directory.
func (tx *txn) missing(k Key) *Error {
	first, e := tx.firstMissing(k)
	if e != nil {
		return e
	}
	return tx.refuse(CodeKeyNotFound, first.String())
}

// firstMissing returns the first node that is missing on the way to k, which is
// not there, or the answer that something on the way is no directory.
func (tx *txn) firstMissing(k Key) (Key, *Error) {
	above := record{dir: true}
	ancestor, first := k.nearest(func(parent Key) bool {
		r, found := tx.get(parent)
		if found {
			above = r
		}
		return found
	})
	if !above.dir {
		return Key{}, tx.refuse(CodeNotDir, ancestor.String())
	}
	return first, nil
}

// makeParents makes the directories that k lacks, as part of the next event.
// They are permanent and get no event of their own (contract §1.8).
func (tx *txn) makeParents(k Key) *Error {
	first, e := tx.firstMissing(k)
	if e != nil {
		return e
	}
	index := tx.nextIndex()
	for end := len(first.path); end < len(k.path); {
		tx.put(Key{path: k.path[:end]}, record{dir: true, created: index, modified: index}, prior{}, index)
		end++
		if slash := strings.IndexByte(k.path[end:], '/'); slash >= 0 {
			end += slash
		} else {
			break
		}
	}
	return nil
}

// change makes the event that turns old into r.
func (tx *txn) change(action Action, k Key, r record, old prior, refresh bool) *Event {
	index := tx.nextIndex()
	tx.put(k, r, old, index)
	e := &Event{Action: action, Node: r.node(k, tx.head.clock), Index: index, Refresh: refresh}
	e.Node.ModifiedIndex = index
	if old.found {
		e.Prev = old.node(k, tx.head.clock)
	}
	tx.recordEvent(e)
	return e
}

// put stages a node and its note in the expiry queue.
func (tx *txn) put(k Key, r record, old prior, index uint64) {
	tx.stage(nodePlace(k), version{index: index, value: r.encode(index)})
	if old.hasTTL && r.hasTTL && old.deadline == r.deadline {
		return
	}
	if old.hasTTL {
		tx.unqueue(k, &old.record, index)
	}
	if r.hasTTL {
		tx.stage(queueKey(r.deadline, k), version{index: index, value: queued})
		tx.head.timed++
	}
}

// queued is what is behind a place of the expiry queue; the place says it all.
const queued = "\x01"

func (tx *txn) unqueue(k Key, r *record, index uint64) {
	tx.stageTombstone(queueKey(r.deadline, k), index)
	tx.head.timed--
}

// remove makes the event that takes the node r away, with all below it.
func (tx *txn) remove(action Action, k Key, r record) *Event {
	index := tx.nextIndex()
	tx.deleteNode(k, &r, index)
	e := &Event{
		Action: action,
		Node:   removedNode(k, &r, index),
		Prev:   r.node(k, tx.head.clock),
		Index:  index,
	}
	if r.dir && tx.old {
		e.removed = containsPath(tx.deleteAllBelow(k, index))
	} else if r.dir {
		e.removed = tx.removeBelow(k, index)
	}
	tx.recordEvent(e)
	return e
}

// containsPath returns what tells whether a key is among the paths, which are in order.
func containsPath(paths []string) func(Key) bool {
	return func(k Key) bool {
		_, found := slices.BinarySearch(paths, k.path)
		return found
	}
}

// deleteAllBelow removes everything below the directory dir and returns the paths
// in order. It is for old commands: with a million nodes it takes seconds.
func (tx *txn) deleteAllBelow(dir Key, index uint64) []string {
	var gone []string
	for dirs := []Key{dir}; len(dirs) > 0; {
		dir := dirs[len(dirs)-1]
		dirs = dirs[:len(dirs)-1]
		tx.children(dir, func(k Key, r *record) bool {
			tx.deleteNode(k, r, index)
			gone = append(gone, k.path)
			if r.dir {
				dirs = append(dirs, k)
			}
			return true
		})
	}
	slices.Sort(gone)
	return gone
}

func (tx *txn) deleteNode(k Key, r *record, index uint64) {
	tx.stageTombstone(nodePlace(k), index)
	if r.hasTTL {
		tx.unqueue(k, r, index)
	}
}

func (tx *txn) hasChildren(dir Key) (any bool) {
	tx.children(dir, func(Key, *record) bool {
		any = true
		return false
	})
	return any
}

// children calls each for the nodes in dir, in order, until it returns false.
func (tx *txn) children(dir Key, each func(Key, *record) bool) {
	prefix := childrenPrefix(dir)
	tx.scanBelow(dir, prefix, after(prefix), func(place string, v version) bool {
		r, err := decodeRecord(v.value, v.index)
		if err != nil {
			tx.fail(fmt.Errorf("store: read node: %w", err))
			return false
		}
		k := dir.Child(place[len(prefix):])
		return tx.isDeleted(place, k) || each(k, &r)
	})
}

// scanBelow calls each for the nodes in [from, to), which are all below dir, in
// order, until it returns false.
func (tx *txn) scanBelow(dir Key, from, to string, each func(string, version) bool) {
	if tx.batch != nil {
		tx.scanInBatch(dir, from, to, each)
	} else {
		tx.scanBefore(dir, from, to, each)
	}
}

// scanBefore is scanBelow in the tree as it was before the step.
func (tx *txn) scanBefore(dir Key, from, to string, each func(string, version) bool) {
	h := &tx.view.head
	tx.fail(tx.view.scanSince(from, to, h.frontier, h.removals.since(dir.path, h.frontier), each))
}

func (tx *txn) stage(place string, v version) {
	tx.staged = append(tx.staged, mutation{place, v})
}

func (tx *txn) stageTombstone(place string, index uint64) {
	tx.stage(place, version{index: index, gone: true})
	if tx.deleted != nil {
		tx.deleted[place] = struct{}{}
	}
}

// recordEvent enters the event in the history and moves the frontier to it.
func (tx *txn) recordEvent(e *Event) {
	t := eventRef{action: e.Action, refresh: e.Refresh, clock: tx.head.clock, key: e.Node.Key, time: tx.time, user: tx.user}
	t.continues = tx.batch != nil && tx.head.newest != tx.view.head.newest
	tx.stage(historyKey(e.Index), version{index: e.Index, value: t.encode()})
	h := &tx.head
	h.frontier, h.newest = e.Index, e.Index
	if h.count == 0 {
		h.oldest = e.Index
	}
	h.count++
	tx.fail(tx.store.trimHistory(&tx.view, h, tx.staged))
}

// eventAt returns the event with the given index if it is still known.
func (tx *txn) eventAt(index uint64) *Event {
	h := &tx.view.head
	if index < h.oldest || index > h.newest {
		return nil
	}
	events, err := tx.store.readEvents(&tx.view, index, index, 1)
	tx.fail(err)
	if err != nil || len(events) == 0 {
		return nil
	}
	return events[0]
}
