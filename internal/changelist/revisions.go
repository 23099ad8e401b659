package changelist

import (
	"maps"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

const (
	// editBytes is about the memory of an edit, apart from its key and values.
	editBytes = 150
	// rowsPerPruning is the least number of new rows after which those of busy keys are dropped again.
	rowsPerPruning = 1000
)

// EditOf returns what an event of v3 did. The watch must have asked for the previous values.
func EditOf(event *mvccpb.Event) Edit {
	state := func(kv *mvccpb.KeyValue) *State {
		if kv == nil { // compacted meanwhile
			return &State{Unknown: true}
		}
		return &State{Value: string(kv.Value), Expires: kv.Lease != 0}
	}
	e := Edit{Key: string(event.Kv.Key)}
	if event.Type == mvccpb.PUT {
		e.New = state(event.Kv)
	}
	if event.Type != mvccpb.PUT || event.Kv.CreateRevision != event.Kv.ModRevision {
		e.Old = state(event.PrevKv)
	}
	return e
}

// PartOf returns the part of a revision's row that consists of one edit.
func PartOf(revision uint64, e Edit) Row {
	if e.OnlyExpiring() {
		return Row{First: revision, Index: revision, Expiring: []string{e.Key}}
	}
	return Row{First: revision, Index: revision, Edits: []Edit{e}}
}

// Revisions builds a page of v3's changes from the events of watches, which only go forwards. Events have no times,
// so a key counts as busy by the number of its changes among those that are added.
type Revisions struct {
	Root   string
	Query  Query // a Limit of 0 means all rows
	Values bool

	// MaxBytes, unless it is 0, bounds the memory by leaving the oldest rows to the next page. The edits must then
	// come in the order of their revisions.
	MaxBytes int

	page    Page
	rows    map[uint64]*Row
	counts  map[string]int // changes by key
	totals  map[string]int // the same in the whole history, for some keys; see Fill
	bytes   int
	pruneAt int // the number of rows at which those of busy keys are dropped next
}

// Add takes an edit, and ignores it unless it matters.
func (l *Revisions) Add(revision uint64, e Edit) {
	if !e.Matters() {
		return
	}
	if l.rows == nil {
		l.rows = map[uint64]*Row{}
		l.counts = map[string]int{}
	}
	row := l.rows[revision]
	if row == nil {
		if len(l.rows) >= l.pruneAt {
			l.dropBusy()
			l.pruneAt = 2*len(l.rows) + rowsPerPruning
		}
		row = &Row{First: revision, Index: revision}
		l.rows[revision] = row
	}
	if l.isFull() && len(l.rows) > 1 {
		l.dropOldest()
	}
	if l.isFull() {
		row.Incomplete = true
		return
	}
	for _, s := range [...]*State{e.Old, e.New} {
		if s != nil && !l.Values {
			s.Value = ""
		}
	}
	row.Edits = append(row.Edits, e)
	l.bytes += editBytes + e.Size()
	l.counts[e.Key]++
}

// IsEmpty reports whether no edit that matters has been added.
func (l *Revisions) IsEmpty() bool { return l.rows == nil }

func (l *Revisions) isFull() bool { return l.MaxBytes > 0 && l.bytes > l.MaxBytes }

func (l *Revisions) oldestFirst() []uint64 { return slices.Sorted(maps.Keys(l.rows)) }

// dropOldest frees half of the memory, but keeps the newest row.
func (l *Revisions) dropOldest() {
	for _, revision := range l.oldestFirst() {
		if len(l.rows) == 1 || l.bytes <= l.MaxBytes/2 {
			break
		}
		l.drop(revision)
		l.page.Next = revision + 1
	}
}

// isExempt reports whether a key is listed however often it changes.
func (l *Revisions) isExempt(key string) bool { return l.Query.All || key == l.Root }

// isCalm reports whether the key of an edit is not known to be busy.
func (l *Revisions) isCalm(e Edit) bool {
	return l.isExempt(e.Key) || max(l.counts[e.Key], l.totals[e.Key]) <= BusyChanges
}

// allowedBusyRows returns how many rows of the page may have only busy keys.
func (l *Revisions) allowedBusyRows() int {
	if l.Query.Before != 0 { // the first page has shown them
		return 0
	}
	return BusyRows
}

// dropBusy drops the older rows that have only busy keys.
func (l *Revisions) dropBusy() {
	allowed := l.allowedBusyRows()
	for _, revision := range slices.Backward(l.oldestFirst()) {
		switch edits := l.rows[revision].Edits; {
		case slices.ContainsFunc(edits, l.isCalm):
		case allowed > 0:
			allowed--
		default:
			l.page.NoteBusy(edits[0].Key)
			l.drop(revision)
		}
	}
}

func (l *Revisions) drop(revision uint64) {
	for _, e := range l.rows[revision].Edits {
		l.bytes -= editBytes + e.Size()
		if l.counts[e.Key] <= BusyChanges {
			delete(l.counts, e.Key)
		}
	}
	delete(l.rows, revision)
}

// Page returns the newest rows, without their times. It may be called once.
func (l *Revisions) Page() *Page {
	l.dropBusy()
	for _, revision := range slices.Backward(l.oldestFirst()) {
		if l.Query.Limit > 0 && len(l.page.Rows) == l.Query.Limit {
			l.page.Next = revision + 1
			break
		}
		row := l.rows[revision]
		slices.SortFunc(row.Edits, func(a, b Edit) int { return strings.Compare(a.Key, b.Key) })
		l.page.Rows = append(l.page.Rows, *row)
	}
	return &l.page
}
