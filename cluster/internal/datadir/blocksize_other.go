//go:build !linux

package datadir

import "golang.org/x/sys/unix"

// blockSize returns the unit of the block counts.
func blockSize(st *unix.Statfs_t) uint64 { return uint64(st.Bsize) }
