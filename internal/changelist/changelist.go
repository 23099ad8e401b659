// Package changelist describes the list of a directory's changes, and the gaps in its past. In v2 the store makes
// both, and the layers above pass them on. In v3 the list is built from events; see Revisions.
package changelist

import (
	"cmp"
	"slices"
)

// A key is busy once it has changed more than BusyChanges times in a day. So that it buries no edits, a list has only
// the newest BusyRows rows that consist of such keys.
const (
	BusyChanges = 50
	BusyRows    = 5
)

// maxBusyNames bounds Page.Busy.
const maxBusyNames = 20

// Query selects a page of the changes at and below a key.
type Query struct {
	Before uint64 // only rows with a lower Index; 0 means all
	Index  uint64 // if not 0, only the row whose indexes span it, busy or not
	Limit  int    // the most rows, at least 1
	All    bool   // also the rows of busy keys

	Expiring bool // fill in Row.Expiring

	// What is left out, for example for permissions: a value at the key itself, or the keys below it.
	WithoutKey, WithoutBelow bool
}

// Page is one page of a list. Its work is bounded, so it may be short or empty though Next is not 0.
type Page struct {
	Rows   []Row    // newest first
	Next   uint64   // Query.Before of the next page, or 0
	Busy   []string // some of the keys whose rows are left out
	Traced bool     // the key or one below it has been written, even if no row shows that
	Stale  bool     // the member could not catch up, so the newest rows may be missing

	// Since is the index above which no row is missing, or 0 if none is at all. SinceTime is a time from which
	// that holds, in Unix milliseconds, or 0.
	Since     uint64
	SinceTime int64
}

// Row is the net effect of one write, one batch or one expiry.
type Row struct {
	First, Index uint64 // of its first and last event, even if those are outside of the directory
	Time         int64  // Unix milliseconds, or 0
	User         string
	Edits        []Edit // by key
	Incomplete   bool   // it may have changed more keys
	Truncated    bool   // it is incomplete only because it is too large to list; a read of the past has all keys

	// Expiring are the changed keys that Edits omits because they expire. Only the event history knows them.
	Expiring []string
}

// Edit is what a row did to one key. A nil State means that the key did not exist.
type Edit struct {
	Key      string
	Old, New *State
}

// State is a key before or after a row.
type State struct {
	Value        string
	Dir, Expires bool
	Unknown      bool // the version was forgotten or is not kept
}

// Matters reports whether a list shows e. It leaves out expiring keys, and writes of an equal value.
func (e Edit) Matters() bool {
	lasts := func(s *State) bool { return s != nil && !s.Expires }
	if lasts(e.Old) && lasts(e.New) {
		return *e.Old != *e.New || e.Old.Unknown
	}
	return lasts(e.Old) || lasts(e.New)
}

// OnlyExpiring reports whether e changes a value, and is left out of a list because that value expires.
func (e Edit) OnlyExpiring() bool {
	return !e.Matters() && !e.OnlyDir() && (e.Old == nil || e.New == nil || *e.Old != *e.New)
}

// OnlyDir reports whether the key had no value before or after e.
func (e Edit) OnlyDir() bool { return (e.Old == nil || e.Old.Dir) && (e.New == nil || e.New.Dir) }

// Size returns the bytes of the key and its values.
func (e Edit) Size() int {
	size := len(e.Key)
	for _, s := range [...]*State{e.Old, e.New} {
		if s != nil {
			size += len(s.Value)
		}
	}
	return size
}

// Action returns "add", "change" or "remove".
func (e Edit) Action() string {
	switch {
	case e.Old == nil:
		return "add"
	case e.New == nil:
		return "remove"
	}
	return "change"
}

// NoteBusy adds a key to Busy, if there is room.
func (p *Page) NoteBusy(key string) {
	if i, found := slices.BinarySearch(p.Busy, key); !found && len(p.Busy) < maxBusyNames {
		p.Busy = slices.Insert(p.Busy, i, key)
	}
}

// MayBeBusy reports whether Busy has a key, or had no room for it.
func (p *Page) MayBeBusy(key string) bool {
	return len(p.Busy) == maxBusyNames || slices.Contains(p.Busy, key)
}

// Merge adds another group's page for the same query. The result ends where either page ends.
func (p *Page) Merge(other *Page, limit int) {
	p.Next, p.Since, p.SinceTime = max(p.Next, other.Next), max(p.Since, other.Since), max(p.SinceTime, other.SinceTime)
	p.Traced = p.Traced || other.Traced
	p.Rows = slices.DeleteFunc(append(p.Rows, other.Rows...), func(r Row) bool { return r.Index < p.Next })
	slices.SortFunc(p.Rows, func(a, b Row) int { return cmp.Compare(b.Index, a.Index) })
	if len(p.Rows) > limit {
		p.Rows, p.Next = p.Rows[:limit], p.Rows[limit-1].Index
	}
	for _, key := range other.Busy {
		p.NoteBusy(key)
	}
}
