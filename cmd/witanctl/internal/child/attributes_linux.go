package child

import "syscall"

// attributes end the command when witanctl is killed, since nobody renews its lease then.
func attributes(ownGroup bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: ownGroup, Pdeathsig: syscall.SIGKILL}
}
