package store

import (
	"fmt"
	"math"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// view reads nodes at a range of indexes. It adds the head to the engine's view, and with the head
// the removals: Get and Scan return all stored versions, the methods in this file omit masked ones.
// The owner must call Release.
type view struct {
	mvcc.View
	head head
	past *past // nil unless it is from pastView; only record and scanChildren use it
}

// currentView returns a view of the tree at the frontier.
func (s *Store) currentView() (view, error) { return s.viewFrom(math.MaxUint64) }

// viewFrom returns a view of all indexes from low on. The error is mvcc.ErrCompacted or ErrClosed.
func (s *Store) viewFrom(low uint64) (v view, err error) {
	v.View, v.head, err = s.engine.View(low)
	return v, err
}

// historyView returns a view that can read all events of the history.
func (s *Store) historyView() (v view, err error) {
	v.View, v.head, err = s.engine.HistoryView()
	return v, err
}

// record reads the node at k, which is not the root, as it was at index at.
func (v *view) record(k Key, at uint64) (r record, found bool, err error) {
	var buf [mvcc.ShortKeyBytes]byte
	var version mvcc.Version
	if key := treekey.AppendNode(buf[:0], k.path); v.past == nil {
		version, found, err = v.getVisible(key, at)
	} else {
		version, found, err = v.getPast(key, at)
	}
	if err != nil || !found {
		return record{}, false, err
	}
	r, err = decodeRecord(version.Value, version.Index)
	if err != nil {
		return record{}, false, fmt.Errorf("store: read node: %w", err)
	}
	return r, true, nil
}

// getVisible is like Get, but does not find masked versions.
func (v *view) getVisible(key []byte, at uint64) (mvcc.Version, bool, error) {
	version, found, err := v.Get(key, at)
	// Comparing the indexes first avoids the copy of key in the common case.
	if r := v.head.removals; found && r != nil && version.Index < r.newest() && r.masks(string(key), version.Index, at) {
		return mvcc.Version{}, false, err
	}
	return version, found, err
}

// scanVisible is like Scan, but omits masked versions.
func (v *view) scanVisible(from, to string, at uint64, each func(string, mvcc.Version) bool) error {
	return v.scanVisibleSince(from, to, at, 0, each)
}

// scanVisibleSince is a faster scanVisible for a range whose versions before since are all masked.
func (v *view) scanVisibleSince(from, to string, at, since uint64, each func(string, mvcc.Version) bool) error {
	r := v.head.removals
	if r == nil {
		return v.Scan(from, to, at, since, each)
	}
	return v.Scan(from, to, at, since, func(key string, version mvcc.Version) bool {
		return version.Index < since || r.masks(key, version.Index, at) || each(key, version)
	})
}
