package cluster

import "golang.org/x/sys/unix"

// allocateLength gives a file so much space and that length: what is not written reads as zeros.
func allocateLength(fd uintptr, size int64) error { return unix.Fallocate(int(fd), 0, 0, size) }
