// Package hangup keeps SIGHUP from ending a member or a gateway, for the whole life of the
// process. The parts that act on the signal subscribe to it
// themselves, while they run.
//
// It imports little, so that it is initialized before the large libraries are.
package hangup

import (
	"os"
	"os/signal"
	"syscall"
)

// Ends reports whether SIGHUP is to end this process. A subcommand, such as restore, ends with its terminal like
// any other tool, unless it runs under nohup.
func Ends() bool { return !serves() && !signal.Ignored(syscall.SIGHUP) }

func serves() bool { return len(os.Args) < 2 || len(os.Args[1]) > 0 && os.Args[1][0] == '-' }

func init() { //nolint:gochecknoinits // a supervisor may ask for a reload before main runs
	if serves() {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
}
