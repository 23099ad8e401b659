package store

import (
	"fmt"
)

// Result is what applying a command gave.
type Result struct {
	Event   *Event   // what a client's command did, nil if it was refused
	Batch   []*Event // what OpBatch did: empty if it only checked, nil if it was refused
	Expired []*Event // what OpAdvance let expire, in index order
	Err     *Error   // the client's mistake, if it made one
	Index   uint64   // the group's frontier afterwards
	// Repeat says that the command had been done before and was not done
	// again. Event or Batch is what it did then, nil if it was refused or that is no
	// longer known. It is told to no watcher.
	Repeat bool

	// Failure says that the store is broken (Store.Failed): the command was
	// not applied, and the replica must stop.
	Failure error
}

// ApplyEntry does what the commands of the log entry raftIndex say, one after
// the other, appends what each of them gave to results, and returns once readers
// see it. It is durable some milliseconds later, all of the entry or nothing:
// see Flush, Applied. Log entries come in order, each once; those up to Applied
// must not be replayed after Open. One goroutine at a time calls it; readers go on.
//
// It waits while too much is pending to be written. An error says that the
// store is broken (Failed): the replica must stop.
func (s *Store) ApplyEntry(raftIndex uint64, commands []Command, results []Result) ([]Result, error) {
	if err := s.commit.room(); err != nil {
		return results, err
	}
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	if last := s.kv.current().raftIndex; raftIndex <= last {
		return results, s.broken(fmt.Errorf("store: log entry %d comes after %d", raftIndex, last))
	}
	for i := range commands {
		tx := s.begin(commands[i].Floor)
		before := tx.head.removals
		tx.head.raftIndex, tx.old = raftIndex, commands[i].Old
		tx.time, tx.user = commands[i].Time, commands[i].User
		r := s.run(&tx, &commands[i])
		if tx.err != nil {
			return results, s.broken(s.failIfDamaged(tx.err))
		}
		s.publish(&tx)
		if tx.head.removals != before {
			signal(s.removed)
		}
		r.Index = tx.head.frontier
		results = append(results, r)
	}
	return results, nil
}

// Apply is ApplyEntry for an entry of one command.
func (s *Store) Apply(raftIndex uint64, c *Command) Result {
	var room [1]Result
	results, err := s.ApplyEntry(raftIndex, []Command{*c}, room[:0])
	if err != nil {
		return Result{Failure: err}
	}
	return results[0]
}

// broken notes that the store cannot go on, and why.
func (s *Store) broken(err error) error {
	s.commit.fail(err)
	return err
}

// run finds out whether the command was done before and does it if not.
func (s *Store) run(tx *txn, c *Command) Result {
	if c.Origin != 0 {
		switch index, done := s.dedup.find(c); {
		case done && c.Op == OpBatch:
			return Result{Repeat: true, Batch: tx.batchAt(index, c.Batch)}
		case done:
			return Result{Repeat: true, Event: tx.eventAt(index)}
		}
	}
	r := s.dispatch(tx, c)
	s.counts.applied(c.Op, &r)
	if c.Origin != 0 {
		s.dedup.record(c, r.firstIndex())
	}
	return r
}

// firstIndex returns the index of the first event of a client's command, 0 if there is none.
func (r *Result) firstIndex() uint64 {
	switch {
	case r.Event != nil:
		return r.Event.Index
	case len(r.Batch) > 0:
		return r.Batch[0].Index
	}
	return 0
}

// dispatch is the one switch over the operations.
func (s *Store) dispatch(tx *txn, c *Command) (r Result) {
	switch c.Op {
	case OpSet:
		r.Event, r.Err = tx.set(c)
	case OpCreate:
		r.Event, r.Err = tx.create(c, c.Key)
	case OpCreateInOrder:
		r.Event, r.Err = tx.create(c, c.Key.Child(fmt.Sprintf("%020d", tx.nextIndex())))
	case OpUpdate:
		r.Event, r.Err = tx.update(c)
	case OpCompareAndSwap:
		r.Event, r.Err = tx.compareAndSwap(c)
	case OpDelete:
		r.Event, r.Err = tx.delete(c)
	case OpCompareAndDelete:
		r.Event, r.Err = tx.compareAndDelete(c)
	case OpBatch:
		r.Batch, r.Err = s.applyBatch(tx, c.Batch)
	case OpCheck:
		r.Err = tx.check(c)
	case OpAdvance:
		r.Expired = tx.advance(c)
	case OpTick:
	default:
		tx.err = fmt.Errorf("store: operation %d is unknown", c.Op)
	}
	return r
}

// set writes a file or makes a directory, whatever file was there (contract §1.8, §1.14).
func (tx *txn) set(c *Command) (*Event, *Error) {
	if e := tx.checkKey(c.Key); e != nil {
		return nil, e
	}
	old, found := tx.get(c.Key)
	value := c.Value
	if c.Refresh {
		if !found {
			return nil, tx.missing(c.Key)
		}
		value = old.value
	}
	if found && old.dir {
		return nil, tx.refuse(CodeNotFile, c.Key.String())
	}
	if !found {
		if e := tx.makeParents(c.Key); e != nil {
			return nil, e
		}
	}
	return tx.replace(ActionSet, c, c.Key, value, prior{old, found})
}

// create makes a node where none is (contract §1.10).
func (tx *txn) create(c *Command, k Key) (*Event, *Error) {
	if e := tx.checkKey(k); e != nil {
		return nil, e
	}
	if _, found := tx.get(k); found {
		return nil, tx.refuse(CodeNodeExist, k.String())
	}
	if e := tx.makeParents(k); e != nil {
		return nil, e
	}
	fresh := *c
	fresh.Refresh = false // ignored where nothing can have been there (contract §1.14)
	return tx.replace(ActionCreate, &fresh, k, c.Value, prior{})
}

// replace puts a new node at k.
func (tx *txn) replace(action Action, c *Command, k Key, value string, old prior) (*Event, *Error) {
	index := tx.nextIndex()
	r := record{dir: c.Dir, created: index, modified: index, value: value}
	if r.dir {
		r.value = ""
	}
	tx.setTTL(&r, c)
	return tx.change(action, k, r, old, c.Refresh), nil
}

// update changes a node that is there (contract §1.9). The stored record of a
// directory keeps its modifiedIndex, as in etcd; only the event shows a new one.
func (tx *txn) update(c *Command) (*Event, *Error) {
	if e := tx.checkKey(c.Key); e != nil {
		return nil, e
	}
	old, found := tx.get(c.Key)
	if !found {
		return nil, tx.missing(c.Key)
	}
	if old.dir && c.Value != "" {
		return nil, tx.refuse(CodeNotFile, c.Key.String())
	}
	r := old
	if !old.dir {
		r.modified = tx.nextIndex()
		if !c.Refresh {
			r.value = c.Value
		}
	}
	tx.setTTL(&r, c)
	return tx.change(ActionUpdate, c.Key, r, prior{old, true}, c.Refresh), nil
}

// compareAndSwap changes a file that is as the client thinks (contract §1.11).
func (tx *txn) compareAndSwap(c *Command) (*Event, *Error) {
	if e := tx.checkKey(c.Key); e != nil {
		return nil, e
	}
	old, e := tx.compare(c)
	if e != nil {
		return nil, e
	}
	r := old
	r.modified = tx.nextIndex()
	if !c.Refresh {
		r.value = c.Value
	}
	tx.setTTL(&r, c)
	return tx.change(ActionCompareAndSwap, c.Key, r, prior{old, true}, c.Refresh), nil
}

// delete takes a node away, and with Recursive all below it (contract §1.12).
func (tx *txn) delete(c *Command) (*Event, *Error) {
	if e := tx.checkKey(c.Key); e != nil {
		return nil, e
	}
	old, found := tx.get(c.Key)
	if !found {
		return nil, tx.missing(c.Key)
	}
	if old.dir && !c.Recursive {
		if !c.Dir {
			return nil, tx.refuse(CodeNotFile, c.Key.String())
		}
		if tx.hasChildren(c.Key) {
			return nil, tx.refuse(CodeDirNotEmpty, c.Key.String())
		}
	}
	return tx.remove(ActionDelete, c.Key, old), nil
}

// compareAndDelete takes a file away that is as the client thinks (contract §1.11).
func (tx *txn) compareAndDelete(c *Command) (*Event, *Error) {
	if c.Key.IsRoot() {
		return nil, tx.refuse(CodeNotFile, "")
	}
	if e := tx.checkKey(c.Key); e != nil {
		return nil, e
	}
	old, e := tx.compare(c)
	if e != nil {
		return nil, e
	}
	return tx.remove(ActionCompareAndDelete, c.Key, old), nil
}

// compare returns the file at the command's key if it is as the command says.
func (tx *txn) compare(c *Command) (record, *Error) {
	old, found := tx.get(c.Key)
	if !found {
		return old, tx.missing(c.Key)
	}
	if old.dir {
		return old, tx.refuse(CodeNotFile, c.Key.String())
	}
	return old, tx.mismatch(c, &old)
}

// mismatch returns the answer if the node's value or index is not what the command expects.
func (tx *txn) mismatch(c *Command, old *record) *Error {
	var cause string
	if c.comparesValue() && c.PrevValue != old.value {
		cause = fmt.Sprintf("[%s != %s]", c.PrevValue, old.value)
	}
	if c.PrevIndex != 0 && c.PrevIndex != old.modified {
		if cause != "" {
			cause += " "
		}
		cause += fmt.Sprintf("[%d != %d]", c.PrevIndex, old.modified)
	}
	if cause != "" {
		return tx.refuse(CodeCompareFailed, cause)
	}
	return nil
}
