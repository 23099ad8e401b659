//go:build unix

package launch

import (
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// killGroup kills the process group that cmd has led, if it has asked for one.
func killGroup(cmd *exec.Cmd) {
	if cmd.SysProcAttr != nil && cmd.SysProcAttr.Setpgid {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // fails if nothing is left
	}
}

// keepHangupsForChildren lets a child get SIGHUP under nohup. A child inherits that a signal is ignored, but
// not that it is caught. This process goes on discarding the signal.
func keepHangupsForChildren() {
	if signal.Ignored(syscall.SIGHUP) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
}
