package procs

import "syscall"

// childAttributes makes the kernel kill a server when this program dies.
func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
