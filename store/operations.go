package store

import "fmt"

// This file has the rules of the v2 API: one method per operation. Each checks its conditions,
// stages its changes in the transaction, and returns an event or the reason for a rejection.

// set writes a file or creates a directory, replacing any existing file (docs/internals/v2-contract.md §1.8, §1.14).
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
		return nil, tx.reject(CodeNotFile, c.Key.String())
	}
	if !found {
		if e := tx.makeParents(c.Key); e != nil {
			return nil, e
		}
	}
	return tx.replace(ActionSet, c, c.Key, value, prior{old, found})
}

// create creates a node that must not exist yet (docs/internals/v2-contract.md §1.10).
func (tx *txn) create(c *Command, k Key) (*Event, *Error) {
	if e := tx.checkKey(k); e != nil {
		return nil, e
	}
	if _, found := tx.get(k); found {
		return nil, tx.reject(CodeNodeExist, k.String())
	}
	if e := tx.makeParents(k); e != nil {
		return nil, e
	}
	fresh := *c
	fresh.Refresh = false // a create ignores refresh (docs/internals/v2-contract.md §1.14)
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

// update changes an existing node (docs/internals/v2-contract.md §1.9). As in etcd, a directory keeps its stored
// modifiedIndex; only the event shows a new one.
func (tx *txn) update(c *Command) (*Event, *Error) {
	if e := tx.checkKey(c.Key); e != nil {
		return nil, e
	}
	old, found := tx.get(c.Key)
	if !found {
		return nil, tx.missing(c.Key)
	}
	if old.dir && c.Value != "" {
		return nil, tx.reject(CodeNotFile, c.Key.String())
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

// compareAndSwap changes a file if the command's conditions hold (docs/internals/v2-contract.md §1.11).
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

// delete removes a node, and with Recursive its descendants (docs/internals/v2-contract.md §1.12).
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
			return nil, tx.reject(CodeNotFile, c.Key.String())
		}
		if tx.hasChildren(c.Key) {
			return nil, tx.reject(CodeDirNotEmpty, c.Key.String())
		}
	}
	return tx.remove(ActionDelete, c.Key, old), nil
}

// compareAndDelete removes a file if the command's conditions hold (docs/internals/v2-contract.md §1.11).
func (tx *txn) compareAndDelete(c *Command) (*Event, *Error) {
	if c.Key.IsRoot() {
		return nil, tx.reject(CodeNotFile, "")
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

// check tests the conditions of an OpCheck.
func (tx *txn) check(c *Command) *Error {
	r, found := record{dir: true}, true
	if !c.Key.IsRoot() {
		if e := tx.checkKey(c.Key); e != nil {
			return e
		}
		r, found = tx.get(c.Key)
	}
	switch {
	case c.Absent && found:
		return tx.reject(CodeNodeExist, c.Key.String())
	case c.Absent:
		return nil
	case !found:
		return tx.missing(c.Key)
	case r.dir && c.comparesValue():
		return tx.reject(CodeNotFile, c.Key.String())
	}
	return tx.mismatch(c, &r)
}

// compare returns the file at the command's key, or an error if a condition does not hold.
func (tx *txn) compare(c *Command) (record, *Error) {
	old, found := tx.get(c.Key)
	if !found {
		return old, tx.missing(c.Key)
	}
	if old.dir {
		return old, tx.reject(CodeNotFile, c.Key.String())
	}
	return old, tx.mismatch(c, &old)
}

// mismatch returns an error if the node's value or index differs from the expected one.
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
		return tx.reject(CodeCompareFailed, cause)
	}
	return nil
}
