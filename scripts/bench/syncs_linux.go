package main

import (
	"fmt"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// interceptSyncs makes each sync of this process, and of the servers that it starts later, wait for beforeSync.
// It uses seccomp_unotify(2), which needs no privileges and, unlike strace, stops no other system call.
var interceptSyncs = sync.OnceValue(func() error {
	const ifEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K // skips Jt instructions
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // loads the number of the system call
		{Code: ifEqual, K: unix.SYS_FSYNC, Jt: 3},
		{Code: ifEqual, K: unix.SYS_FDATASYNC, Jt: 2},
		{Code: ifEqual, K: unix.SYS_MSYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	runtime.LockOSThread() // both calls must come from the same thread
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("intercept syncs: %w", err)
	}
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH |
		unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV // or a signal would restart a delayed sync
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return fmt.Errorf("intercept syncs, which needs seccomp of Linux 5.19: %w", errno)
	}
	go serveSyncs(listener)
	return nil
})

// serveSyncs serves the next sync, and starts a goroutine for the following syncs. Its calls fail only after a
// signal, or if a server was killed.
func serveSyncs(listener uintptr) {
	var call struct { // struct seccomp_notif
		ID     uint64
		Thread uint32
		_      [68]byte
	}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call)))
	go serveSyncs(listener) // syncs overlap, as on a real disk
	if errno != 0 {
		return
	}
	beforeSync(call.Thread)
	reply := struct { // struct seccomp_notif_resp
		ID    uint64
		_     [12]byte
		Flags uint32
	}{ID: call.ID, Flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
	for errno = unix.EINTR; errno == unix.EINTR; {
		_, _, errno = unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&reply)))
	}
}
