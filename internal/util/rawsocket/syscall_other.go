//go:build !linux || !(amd64 || arm64) || race

package rawsocket

import "syscall"

// The portable forms of syscall_linux.go. The race detector needs them too:
// they tell it that a write happens before the read that gets its bytes.

// Receive reads a socket without blocking.
func Receive(fd int, p []byte) (int, error) { return syscall.Read(fd, p) }

// Transmit writes to a socket without blocking.
func Transmit(fd int, p []byte) (int, error) { return syscall.Write(fd, p) }
