package main

import (
	"fmt"
	"syscall"
)

// spareFiles is how many files a server needs in addition to its connections.
const spareFiles = 1000

// allowConnections raises the limit of open files for n connections, in this program and in the
// servers that it starts later.
func allowConnections(n int) error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return err
	}
	wanted := uint64(n + spareFiles)
	if limit.Max < wanted {
		return fmt.Errorf("%d connections need %d open files and the system allows %d (ulimit -Hn)", n, wanted, limit.Max)
	}
	// Children inherit an explicit limit, but not the one that the Go runtime raises by itself.
	limit.Cur = limit.Max
	return syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
}
