//go:build !linux || !(amd64 || arm64) || race

package longpoll

import "syscall"

// The portable forms of syscall_linux.go. The race detector needs them too:
// they tell it that a write happens before the read that gets its bytes.

func receive(fd int, p []byte) (int, error) { return syscall.Read(fd, p) }

func transmit(fd int, p []byte) (int, error) { return syscall.Write(fd, p) }
