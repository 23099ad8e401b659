//go:build (amd64 || arm64) && !race

package rawsocket

import (
	"syscall"
	"unsafe"
)

// Receive reads a socket without blocking, so it can use a raw system call.
// An ordinary one notifies the Go scheduler, which wakes its monitor thread and may give the
// processor to another thread.
func Receive(fd int, p []byte) (int, error) { return socketCall(syscall.SYS_RECVFROM, fd, p, 0) }

// Transmit is like Receive, for writes.
func Transmit(fd int, p []byte) (int, error) {
	return socketCall(syscall.SYS_SENDTO, fd, p, syscall.MSG_NOSIGNAL)
}

func socketCall(call uintptr, fd int, p []byte, flags uintptr) (int, error) {
	//nolint:gosec // the kernel uses len(p) bytes of p, during the call only
	n, _, errno := syscall.RawSyscall6(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), flags|syscall.MSG_DONTWAIT, 0, 0)
	if errno != 0 {
		return -1, errno
	}
	return int(n), nil
}
