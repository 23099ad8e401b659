package datadir

import "golang.org/x/sys/unix"

// blockSize returns the unit of the block counts. On Linux, Bsize is only the preferred size of a transfer, which is
// 256 times larger on virtiofs.
func blockSize(st *unix.Statfs_t) uint64 { return uint64(st.Frsize) }
