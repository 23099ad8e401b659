//go:build unix && !linux

package child

import (
	"os"
	"os/signal"
	"syscall"
)

func attributes(ownGroup bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: ownGroup}
}

func adoptOrphans() bool { return false }

func executable() (string, error) { return os.Executable() }

func isIgnored(sig os.Signal) bool { return signal.Ignored(sig) }

// canCatchStops is false because Go cannot give a caught stop signal its default action back.
const canCatchStops = false

func restoreDefault(os.Signal) {}

func raise(os.Signal) {}
