package store

import (
	"fmt"
	"slices"
	"strings"
)

// step is the work of one Apply: what it reads, and what it will have changed
// when it is published. Nothing of it is seen before, and all of it at once.
type step struct {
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
	dead map[string]struct{}
	gone []Key // directories that it has removed with a removal noted

	err error // the first read that failed; nothing is published then
}

// prior is the node that a change finds.
type prior struct {
	record
	found bool
}

// begin starts the work of one command. The caller holds applyMu.
func (s *Store) begin(floor uint64) step {
	h := s.kv.current()
	st := step{store: s, view: view{kv: &s.kv, db: s.kv.db, head: h}, head: h, staged: s.staged[:0]}
	st.head.frontier = max(h.frontier, floor)
	return st
}

// publish makes the step visible to readers and due to be written.
func (s *Store) publish(st *step) {
	for i := range st.staged {
		st.head.hash = s.digest.version(st.head.hash, &st.staged[i])
	}
	st.head.hash = s.digest.position(&st.head)
	s.commit.note(s.kv.publish(st.staged, st.head))
	clear(st.staged)
	s.staged = st.staged[:0]
}

// next returns the index that the next event gets: the lowest of this group's
// numbers above the frontier (design §3).
func (st *step) next() uint64 {
	groups, group := uint64(st.store.opt.Groups), uint64(st.store.opt.Group)
	n := st.head.frontier + 1
	return n + (group+groups-n%groups)%groups
}

// refuse returns the answer to a client's mistake.
func (st *step) refuse(code Code, cause string) *Error {
	return &Error{Code: code, Cause: cause, Index: st.head.frontier}
}

// refuseKey refuses keys that no node may have.
func (st *step) refuseKey(k Key) *Error {
	if k.IsRoot() {
		return st.refuse(CodeRootReadOnly, "/")
	}
	check := Key.Check
	if st.old {
		check = Key.checkLength
	}
	if e := check(k); e != nil {
		return st.refuse(e.Code, e.Cause)
	}
	return nil
}

// get returns the node at k, which is not the root.
func (st *step) get(k Key) (r record, found bool) {
	if st.batch != nil {
		return st.getInBatch(k)
	}
	if st.dead != nil && st.isDead(nodePlace(k), k) {
		return record{}, false
	}
	r, found, err := st.view.record(k, st.view.head.frontier)
	st.fail(err)
	return r, found
}

func (st *step) fail(err error) {
	if st.err == nil {
		st.err = err
	}
}

// missing says why there is no node at k: the nearest ancestor that exists tells
// which component is the first to be missing or to be no directory.
func (st *step) missing(k Key) *Error {
	first, e := st.firstMissing(k)
	if e != nil {
		return e
	}
	return st.refuse(CodeKeyNotFound, first.String())
}

// firstMissing returns the first node that is missing on the way to k, which is
// not there, or the answer that something on the way is no directory.
func (st *step) firstMissing(k Key) (Key, *Error) {
	above := record{dir: true}
	ancestor, first := k.nearest(func(parent Key) bool {
		r, found := st.get(parent)
		if found {
			above = r
		}
		return found
	})
	if !above.dir {
		return Key{}, st.refuse(CodeNotDir, ancestor.String())
	}
	return first, nil
}

// makeParents makes the directories that k lacks, as part of the next event.
// They are permanent and get no event of their own (contract §1.8).
func (st *step) makeParents(k Key) *Error {
	first, e := st.firstMissing(k)
	if e != nil {
		return e
	}
	index := st.next()
	for end := len(first.path); end < len(k.path); {
		st.put(Key{path: k.path[:end]}, record{dir: true, created: index, modified: index}, prior{}, index)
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
func (st *step) change(action Action, k Key, r record, old prior, refresh bool) *Event {
	index := st.next()
	st.put(k, r, old, index)
	e := &Event{Action: action, Node: r.node(k, st.head.clock), Index: index, Refresh: refresh}
	e.Node.ModifiedIndex = index
	if old.found {
		e.Prev = old.node(k, st.head.clock)
	}
	st.happened(e)
	return e
}

// put stages a node and its note in the expiry queue.
func (st *step) put(k Key, r record, old prior, index uint64) {
	st.stage(nodePlace(k), version{index: index, value: r.encode(index)})
	if old.hasTTL && r.hasTTL && old.deadline == r.deadline {
		return
	}
	if old.hasTTL {
		st.unqueue(k, &old.record, index)
	}
	if r.hasTTL {
		st.stage(queueKey(r.deadline, k), version{index: index, value: queued})
		st.head.timed++
	}
}

// queued is what is behind a place of the expiry queue; the place says it all.
const queued = "\x01"

func (st *step) unqueue(k Key, r *record, index uint64) {
	st.empty(queueKey(r.deadline, k), index)
	st.head.timed--
}

// remove makes the event that takes the node r away, with all below it.
func (st *step) remove(action Action, k Key, r record) *Event {
	index := st.next()
	st.take(k, &r, index)
	e := &Event{
		Action: action,
		Node:   removedNode(k, &r, index),
		Prev:   r.node(k, st.head.clock),
		Index:  index,
	}
	if r.dir && st.old {
		e.removed = among(st.takeBelow(k, index))
	} else if r.dir {
		e.removed = st.removeBelow(k, index)
	}
	st.happened(e)
	return e
}

// among returns what tells whether a key is among the paths, which are in order.
func among(paths []string) func(Key) bool {
	return func(k Key) bool {
		_, found := slices.BinarySearch(paths, k.path)
		return found
	}
}

// takeBelow removes everything below the directory dir and returns the paths
// in order. It is for old commands: with a million nodes it takes seconds.
func (st *step) takeBelow(dir Key, index uint64) []string {
	var gone []string
	for dirs := []Key{dir}; len(dirs) > 0; {
		dir := dirs[len(dirs)-1]
		dirs = dirs[:len(dirs)-1]
		st.children(dir, func(k Key, r *record) bool {
			st.take(k, r, index)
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

func (st *step) take(k Key, r *record, index uint64) {
	st.empty(nodePlace(k), index)
	if r.hasTTL {
		st.unqueue(k, r, index)
	}
}

func (st *step) hasChildren(dir Key) (any bool) {
	st.children(dir, func(Key, *record) bool {
		any = true
		return false
	})
	return any
}

// children calls each for the nodes in dir, in order, until it returns false.
func (st *step) children(dir Key, each func(Key, *record) bool) {
	prefix := childrenPrefix(dir)
	st.scanBelow(dir, prefix, after(prefix), func(place string, v version) bool {
		r, err := decodeRecord(v.value, v.index)
		if err != nil {
			st.fail(fmt.Errorf("store: read node: %w", err))
			return false
		}
		k := dir.Child(place[len(prefix):])
		return st.isDead(place, k) || each(k, &r)
	})
}

// scanBelow calls each for the nodes in [from, to), which are all below dir, in
// order, until it returns false.
func (st *step) scanBelow(dir Key, from, to string, each func(string, version) bool) {
	if st.batch != nil {
		st.scanInBatch(dir, from, to, each)
	} else {
		st.scanBefore(dir, from, to, each)
	}
}

// scanBefore is scanBelow in the tree as it was before the step.
func (st *step) scanBefore(dir Key, from, to string, each func(string, version) bool) {
	h := &st.view.head
	st.fail(st.view.scanSince(from, to, h.frontier, h.removals.since(dir.path, h.frontier), each))
}

func (st *step) stage(place string, v version) {
	st.staged = append(st.staged, mutation{place, v})
}

func (st *step) empty(place string, index uint64) {
	st.stage(place, version{index: index, gone: true})
	if st.dead != nil {
		st.dead[place] = struct{}{}
	}
}

// happened enters the event in the history and moves the frontier to it.
func (st *step) happened(e *Event) {
	t := trace{action: e.Action, refresh: e.Refresh, clock: st.head.clock, key: e.Node.Key, time: st.time, user: st.user}
	t.continues = st.batch != nil && st.head.newest != st.view.head.newest
	st.stage(historyKey(e.Index), version{index: e.Index, value: t.encode()})
	h := &st.head
	h.frontier, h.newest = e.Index, e.Index
	if h.count == 0 {
		h.oldest = e.Index
	}
	h.count++
	st.fail(st.store.trimHistory(&st.view, h, st.staged))
}

// eventAt returns the event with the given index if it is still known.
func (st *step) eventAt(index uint64) *Event {
	h := &st.view.head
	if index < h.oldest || index > h.newest {
		return nil
	}
	events, err := st.store.readEvents(&st.view, index, index, 1)
	st.fail(err)
	if err != nil || len(events) == 0 {
		return nil
	}
	return events[0]
}
