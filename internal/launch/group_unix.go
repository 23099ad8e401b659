//go:build unix

package launch

import (
	"os/exec"
	"syscall"
)

// killGroup kills the process group that cmd has led, if it has asked for one.
func killGroup(cmd *exec.Cmd) {
	if cmd.SysProcAttr != nil && cmd.SysProcAttr.Setpgid {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // fails if nothing is left
	}
}
