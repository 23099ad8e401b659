//go:build !linux

package badgerguard

import "sync/atomic"

// Blocks are allocated only on Linux (see allocate_linux.go). On other systems a full disk may
// end the process with a signal.

func registerDir(string, bool, func(), *atomic.Int64) (unregister func(), err error) {
	return func() {}, nil
}

func (*DB) allocateValueLog(int) error { return nil }

func (*DB) allocateMemtable(int) error { return nil }

func (*DB) allocateSpare() error { return nil }
