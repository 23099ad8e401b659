package badgerguard

import (
	"errors"

	"golang.org/x/sys/unix"
)

// Readahead fills the page cache with folios of up to 2 MB, on XFS and from Linux 6.16 on ext4. A write through
// a memory map makes its whole folio dirty, so each sync of a few bytes would write all of it. A log therefore
// has no readahead while it is written, which gives it folios of one page.

// isUnwritten reports whether a file has no data yet. It does not read the file, which would start a readahead.
func isUnwritten(fd int) bool {
	_, err := unix.Seek(fd, 0, unix.SEEK_DATA) // a log has its header at 0, so the offset stays there
	return errors.Is(err, unix.ENXIO)
}

// disableReadahead must be called before the first access to a memory map.
func disableReadahead(addr, length uintptr) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, addr, length, unix.MADV_RANDOM) // it only saves writes
}

// restoreReadaheadLocked enables readahead for the complete value logs. Without it, a cold read would wait for
// the disk at each page.
func (d *DB) restoreReadaheadLocked() {
	if active := d.activeValueLog(); active != d.poll.activeLog {
		d.poll.activeLog = active
		d.withCompleteLogs(0, func(mapped []byte) { _ = unix.Madvise(mapped, unix.MADV_NORMAL) })
	}
}
