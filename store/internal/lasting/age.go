package lasting

import (
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store/timeindex"
)

// Versions age by the time for which the log has been in use, on this member and on those that it was copied from.
// No wall clock takes part, so a wrong clock erases nothing.

// mark says that the tree had reached an index when the log had an age. Its time serves searches by time.
type mark struct {
	timeindex.Stamp
	age time.Duration
}

// How often, in the time for which versions are kept, a mark is set, and old versions are dropped. With 30 days
// that is every ten minutes, and daily. Dropping rewrites the journal.
const (
	marksPerPeriod    = 4320
	expiriesPerPeriod = 30
)

// EndCommand follows the changes of a command, with its last index, and its time or 0.
func (l *Log) EndCommand(index uint64, unixMilli int64) {
	if unixMilli != 0 {
		l.last = timeindex.Stamp{Index: index, Time: unixMilli}
	}
	l.Shrink(l.limit, index)
}

// Tick lets time pass, and drops the versions that were replaced more than keep ago.
func (l *Log) Tick(passed, keep time.Duration) {
	l.age += passed
	l.allowance, l.recentCuts = maxAllowance, max(l.recentCuts-1, 0)
	newest := mark{age: -keep}
	if len(l.marks) > 0 {
		newest = l.marks[len(l.marks)-1]
	}
	if l.last.Index > newest.Index && l.age-newest.age >= keep/marksPerPeriod {
		l.marks = append(l.marks, mark{l.last, l.age})
	}
	due, expired := false, 0
	for i, m := range l.marks {
		age := l.age - m.age
		if age >= settleTime {
			l.settled = max(l.settled, m.Index)
		}
		if age >= keep {
			expired, due = i, due || m.Index > l.floor && age-keep >= keep/expiriesPerPeriod
		}
	}
	if due {
		l.journal.startOver()
		l.marks = slices.Delete(l.marks, 0, expired) // the first mark dates the floor
		l.floor = l.marks[0].Index
		l.expire(l.nodes[""])
	}
}

// expire drops from a subtree what no read at the floor or above needs.
func (l *Log) expire(n *node) {
	l.dropOldest(n, firstAfter(n.changes, l.floor))
	n.busy = n.busy && n.lost.any() > l.floor
	if len(n.changes) <= changelist.BusyChanges && n.lost[changelist.Unkept] <= l.floor {
		n.pace = calm
	}
	n.children = slices.DeleteFunc(n.children, func(child *node) bool {
		l.expire(child)
		empty := len(child.changes)+len(child.children) == 0 && child.lost.any() <= l.floor
		if empty {
			l.fold(child, n)
		}
		return empty
	})
}
