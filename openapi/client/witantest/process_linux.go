package witantest

import "syscall"

// processAttributes end a server also when the test binary panics or is killed.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
