package datadir

import (
	"os"

	"golang.org/x/sys/unix"
)

// allocate reserves size bytes of disk space for f, without changing its length.
func allocate(f *os.File, size uint64) error {
	return unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, int64(size))
}
