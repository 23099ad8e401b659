package raftlog

import "golang.org/x/sys/unix"

// allocateLength allocates size bytes for a file and extends it to that length, with zeros.
func allocateLength(fd uintptr, size int64) error { return unix.Fallocate(int(fd), 0, 0, size) }
