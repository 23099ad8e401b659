package child

import (
	"bytes"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// attributes make the kernel end the command if the supervisor is killed.
func attributes(ownGroup bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: ownGroup, Pdeathsig: syscall.SIGKILL}
}

func adoptOrphans() bool { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == nil }

// executable names this program, also after an upgrade has replaced its file.
func executable() (string, error) {
	const self = "/proc/self/exe"
	if _, err := os.Stat(self); err == nil {
		return self, nil
	}
	return os.Args[0], nil
}

// processes returns nil if /proc is missing or shows the ids of another PID namespace.
func processes() (table []process) {
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil
	}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		// "PID (NAME) STATE PARENT GROUP …", where NAME may contain any character.
		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat")
		p, state := process{pid: pid}, ""
		if _, err := fmt.Sscan(string(stat[bytes.LastIndexByte(stat, ')')+1:]), &state, &p.parent, &p.group); err == nil {
			table = append(table, p)
		}
	}
	return table
}

// sigaction is the kernel's structure on amd64 and arm64. Its zero value is the default action.
type sigaction struct{ handler, flags, restorer, mask uint64 }

func exchangeAction(sig os.Signal, action *sigaction) (old sigaction) {
	const maskBytes = 8
	//nolint:gosec // os/signal can neither read nor restore the action of a stop signal
	_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(sig.(syscall.Signal)), uintptr(unsafe.Pointer(action)), uintptr(unsafe.Pointer(&old)), maskBytes, 0, 0)
	return old
}

func isIgnored(sig os.Signal) bool {
	const sigIgn = 1
	return exchangeAction(sig, nil).handler == sigIgn
}

// canCatchStops says that restoreDefault and raise work.
const canCatchStops = true

// restoreDefault undoes signal.Notify. After signal.Reset, Go would go on catching a stop signal.
func restoreDefault(sig os.Signal) {
	signal.Ignore(sig)
	exchangeAction(sig, &sigaction{})
}

// raise returns when the signal has had its effect; for a stop signal, when the process is continued.
func raise(sig os.Signal) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_ = unix.Tgkill(os.Getpid(), unix.Gettid(), sig.(syscall.Signal))
}

// maxArgBytes returns the room for a program's arguments and variables, as execve(2) describes it, or 0 if unknown.
func maxArgBytes() int {
	var stack syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_STACK, &stack) != nil {
		return 0
	}
	return int(max(min(stack.Cur/4, 6<<20), 128<<10))
}
