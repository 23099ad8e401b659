//go:build unix

package durable

import (
	"path/filepath"
	"syscall"
	"testing"
)

// The duplicate stands for the descriptor that a child process has between fork and exec.
func TestCloseUnlocksDespiteADuplicateDescriptor(t *testing.T) {
	path := filepath.Join(t.TempDir(), "LOCK")
	first, err := Lock(path)
	check(t, err)
	duplicate, err := syscall.Dup(int(first.Fd()))
	check(t, err)
	defer func() { check(t, syscall.Close(duplicate)) }()
	check(t, first.Close())

	second, err := Lock(path)
	check(t, err)
	check(t, second.Close())
}
