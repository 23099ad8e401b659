package store

import (
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// txn is the transaction of one command. It reads the tree as it was before the command, and stages
// changes that become visible atomically when it is published.
type txn struct {
	store  *Store
	view   view // the tree before the command
	head   head // the head after the command
	staged []mvcc.Mutation
	old    bool // Command.Old

	time  int64       // Command.Time
	user  string      // Command.User
	batch *batchState // nil unless the command is a batch

	// An OpAdvance removes several nodes and must see its own removals. Other commands leave these
	// two fields nil.
	deleted    map[string]struct{}
	maskedDirs []Key // directories that were removed lazily

	err error // the first read that failed; nothing is published then
}

// prior is the state of a node before a change.
type prior struct {
	record
	found bool
}

// begin starts a transaction, with the frontier raised to floor. The caller holds applyMu.
func (s *Store) begin(floor uint64) txn {
	v, h := s.engine.WriterView()
	tx := txn{store: s, view: view{View: v, head: h}, head: h, staged: s.staged[:0]}
	tx.head.Frontier = max(h.Frontier, floor)
	return tx
}

// commit folds the transaction into the running hash and publishes it.
func (s *Store) commit(tx *txn) {
	s.digest.Commit(&tx.head.Head, tx.staged, tx.head.clock)
	s.publish(tx)
}

// publish makes the transaction visible without changing the running hash.
func (s *Store) publish(tx *txn) {
	s.engine.Publish(tx.staged, tx.head)
	clear(tx.staged)
	s.staged = tx.staged[:0]
}

// nextIndex returns the index of the next event: the lowest of this group's indexes above the
// frontier (docs/internals/design.md §3).
func (tx *txn) nextIndex() uint64 {
	groups, group := uint64(tx.store.opt.Groups), uint64(tx.store.opt.Group)
	n := tx.head.Frontier + 1
	return n + (group+groups-n%groups)%groups
}

// reject returns an error for the client, at the current frontier.
func (tx *txn) reject(code Code, cause string) *Error {
	return &Error{Code: code, Cause: cause, Index: tx.head.Frontier}
}

// checkKey rejects the root, and keys that exceed the limits.
func (tx *txn) checkKey(k Key) *Error {
	if k.IsRoot() {
		return tx.reject(CodeRootReadOnly, "/")
	}
	check := Key.Check
	if tx.old {
		check = Key.CheckLength
	}
	if e := check(k); e != nil {
		return tx.reject(e.Code, e.Cause)
	}
	return nil
}

// get returns the node at k, which is not the root.
func (tx *txn) get(k Key) (r record, found bool) {
	if tx.batch != nil {
		return tx.getInBatch(k)
	}
	if tx.deleted != nil && tx.isDeleted(treekey.Node(k.path), k) {
		return record{}, false
	}
	r, found, err := tx.view.record(k, tx.view.head.Frontier)
	tx.fail(err)
	return r, found
}

func (tx *txn) fail(err error) {
	if tx.err == nil {
		tx.err = err
	}
}

// missing returns the error for a missing node. It names the first component of k that is missing
// or is not a directory.
func (tx *txn) missing(k Key) *Error {
	first, e := tx.firstMissing(k)
	if e != nil {
		return e
	}
	return tx.reject(CodeKeyNotFound, first.String())
}

// firstMissing returns the first missing node on the path to k, which does not exist. It returns an
// error if an ancestor is a file.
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
		return Key{}, tx.reject(CodeNotDir, ancestor.String())
	}
	return first, nil
}

// makeParents creates the missing ancestors of k at the index of the next event. They have no TTL
// and no event of their own (docs/internals/v2-contract.md §1.8).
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

// change stages the replacement of old by r, and returns its event.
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

// put stages a node and updates its entry in the expiry queue.
func (tx *txn) put(k Key, r record, old prior, index uint64) {
	tx.store.keeper.note(replacement{key: k, index: index, old: old, lasting: !r.hasTTL, equal: old.found && r.equals(&old.record)})
	tx.stage(treekey.Node(k.path), mvcc.Version{Index: index, Value: r.encode(index)})
	if old.hasTTL && r.hasTTL && old.deadline == r.deadline {
		return
	}
	if old.hasTTL {
		tx.unqueue(k, &old.record, index)
	}
	if r.hasTTL {
		tx.stage(treekey.Expiry(r.deadline, k.path), mvcc.Version{Index: index, Value: expiryValue})
		tx.head.withTTL++
	}
}

func (tx *txn) unqueue(k Key, r *record, index uint64) {
	tx.stageTombstone(treekey.Expiry(r.deadline, k.path), index)
	tx.head.withTTL--
}

// remove stages the removal of a node and its descendants, and returns its event.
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

func (tx *txn) deleteNode(k Key, r *record, index uint64) {
	tx.store.keeper.note(replacement{key: k, index: index, old: prior{*r, true}})
	tx.stageTombstone(treekey.Node(k.path), index)
	if r.hasTTL {
		tx.unqueue(k, r, index)
	}
}

func (tx *txn) hasChildren(dir Key) (found bool) {
	tx.children(dir, func(Key, *record) bool {
		found = true
		return false
	})
	return found
}

// children calls each for the nodes in dir, in order, until it returns false.
func (tx *txn) children(dir Key, each func(Key, *record) bool) {
	prefix, end := treekey.ChildRange(dir.path)
	tx.scanBelow(dir, prefix, end, func(key string, v mvcc.Version) bool {
		r, err := decodeRecord(v.Value, v.Index)
		if err != nil {
			tx.fail(fmt.Errorf("store: read node: %w", err))
			return false
		}
		k := dir.Child(key[len(prefix):])
		return tx.isDeleted(key, k) || each(k, &r)
	})
}

// scanBelow calls each for the nodes in [from, to), which are all below dir, in
// order, until it returns false.
func (tx *txn) scanBelow(dir Key, from, to string, each func(string, mvcc.Version) bool) {
	if tx.batch != nil {
		tx.scanInBatch(dir, from, to, each)
	} else {
		tx.scanBefore(dir, from, to, each)
	}
}

// scanBefore is scanBelow in the tree as it was before the transaction.
func (tx *txn) scanBefore(dir Key, from, to string, each func(string, mvcc.Version) bool) {
	h := &tx.view.head
	tx.fail(tx.view.scanVisibleSince(from, to, h.Frontier, h.removals.scanHint(dir.path, h.Frontier), each))
}

func (tx *txn) stage(key string, v mvcc.Version) {
	tx.staged = append(tx.staged, mvcc.Mutation{Key: key, Version: v})
}

func (tx *txn) stageTombstone(key string, index uint64) {
	tx.stage(key, mvcc.Version{Index: index, Tombstone: true})
	if tx.deleted != nil {
		tx.deleted[key] = struct{}{}
	}
}

// recordEvent adds the event to the history and moves the frontier to it.
func (tx *txn) recordEvent(e *Event) {
	t := eventRef{action: e.Action, refresh: e.Refresh, clock: tx.head.clock, key: e.Node.Key, time: tx.time, user: tx.user}
	t.continues = tx.batch != nil && tx.head.Newest != tx.view.head.Newest
	tx.stage(mvcc.HistoryKey(e.Index), mvcc.Version{Index: e.Index, Value: t.encode()})
	h := &tx.head
	h.Frontier, h.Newest = e.Index, e.Index
	if h.Events == 0 {
		h.Oldest = e.Index
	}
	h.Events++
	tx.fail(tx.store.trimHistory(&tx.view, h, tx.staged))
}

// eventAt returns the event with the given index, or nil if it is not in the history.
func (tx *txn) eventAt(index uint64) *Event {
	h := &tx.view.head
	if index < h.Oldest || index > h.Newest {
		return nil
	}
	events, err := tx.store.readEvents(&tx.view, index, index, 1)
	tx.fail(err)
	if err != nil || len(events) == 0 {
		return nil
	}
	return events[0]
}

// isDeleted reports whether this OpAdvance has already removed the node.
func (tx *txn) isDeleted(key string, k Key) bool {
	if tx.deleted == nil {
		return false
	}
	if _, dead := tx.deleted[key]; dead {
		return true
	}
	return slices.ContainsFunc(tx.maskedDirs, func(dir Key) bool { return dir.Contains(k) })
}
