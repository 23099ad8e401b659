package lasting

import (
	"time"

	"github.com/witan-kv/witan/internal/changelist"
)

const (
	maxChanges = 1000    // of one key
	largeBytes = 2 << 10 // of a version

	// All busy nodes together may add flushAllowance bytes for each flush, and save up to maxAllowance.
	flushAllowance = 16 << 10
	maxAllowance   = 1 << 20

	// settleTime is the age from which a version is admitted even to a busy node.
	settleTime = 10 * time.Minute

	// floodCuts is how many cuts in a row tell a flood of large versions from a burst of edits.
	floodCuts = 7
)

// Admits reports whether the caller must pass a change to Add. If not, the change has been noted as lost.
// oldIndex and oldBytes describe the version that it replaces, and are 0 if there is none.
//
// Under heavy load nearly every version would be copied, written and evicted within seconds. So keys and
// directories that have been cut before share a small allowance, and beyond it a change costs only a lookup.
// A few large versions would use that up, so they need it only in a flood, and then in any directory that has been cut.
func (l *Log) Admits(path string, index, oldIndex uint64, oldBytes int) bool {
	n := l.nearest(path)
	limited := n.busy && (oldIndex == 0 || oldIndex > l.settled)
	if oldBytes >= largeBytes && n.pace != constant {
		limited = l.recentCuts == floodCuts && l.nearest(parent(path)).crowded
	}
	if !limited {
		return true
	}
	if l.allowance > 0 {
		l.allowance -= nodeBytes + changeBytes + len(path) + oldBytes
		return true
	}
	cause := changelist.Lost
	if len(n.path) == len(path) {
		l.count(n, l.last.Time, oldBytes)
		cause = n.cause()
	}
	if l.lose(n, index, cause); cause == changelist.Lost && oldIndex != 0 {
		l.evicted++
	}
	return false
}
