package badgerguard

import "golang.org/x/sys/unix"

// Badger reads and writes value logs through memory maps, so each page that was touched stays in the
// resident memory of the process. A store that is read once would seem to need as much memory as disk.

const (
	keptValueLogs = 4   // a database with no more logs keeps its pages
	leastFaults   = 256 // page faults of the process that make it worth looking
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
	d.withCompleteLogs(keptValueLogs, func(mapped []byte) { _ = unix.Madvise(mapped, unix.MADV_DONTNEED) })
}
