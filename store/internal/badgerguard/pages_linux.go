package badgerguard

import (
	"github.com/dgraph-io/badger/v4/table"
	"golang.org/x/sys/unix"
)

// Badger reads and writes value logs through memory maps, so each page that was touched stays in the
// resident memory of the process. A store that is read once would seem to need as much memory as disk.

const (
	keptValueLogs = releaseLogs - 1 // a database with no more logs keeps its pages
	leastFaults   = 256             // page faults of the process that make it worth looking
)

// releasePagesLocked takes the pages of the complete value logs out of the process. They stay in the
// kernel's cache, so the next read of a page costs a minor fault.
func (d *DB) releasePagesLocked() {
	var usage unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &usage) != nil {
		return
	}
	faults := uint64(usage.Minflt) + uint64(usage.Majflt)
	if faults < d.poll.faults+leastFaults {
		return
	}
	d.poll.faults = faults
	d.withCompleteLogs(keptValueLogs, release)
}

// ReleasePages does the same for all complete value logs and all tables. It is for a database that is being
// filled: nobody reads it, and it would otherwise be resident as a whole.
func (d *DB) ReleasePages() {
	d.withCompleteLogs(0, release)
	for level := range d.levels {
		d.withTables(level, func(tables []*table.Table) {
			for _, t := range tables {
				release(t.Data)
			}
		})
	}
}

// release takes the pages of a file's shared map out of the process.
func release(mapped []byte) { _ = unix.Madvise(mapped, unix.MADV_DONTNEED) } // it only saves memory
