package child

import "syscall"

// attributes make the kernel end the command if witanctl is killed and stops renewing the lease.
func attributes(ownGroup bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: ownGroup, Pdeathsig: syscall.SIGKILL}
}
