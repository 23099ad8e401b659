package child

import (
	"context"
	"errors"
	"os"
	"syscall"

	"github.com/spf13/cobra"
)

var errUnsupported = errors.New("witanctl runs no commands on Windows, where it could not stop them safely; leave the command out, or use witanctl for Linux in WSL")

// Supported fails on a system where no command can be run. Callers ask before they wait or write.
func Supported() error { return errUnsupported }

// SignalNumber returns 0: no signal can be sent to a command.
func SignalNumber(string) syscall.Signal { return 0 }

// Suspendable calls wait. Windows has no job control.
func Suspendable[T any](ctx context.Context, wait func(context.Context) (T, error)) (T, error) {
	return wait(ctx)
}

// handleSignals has nothing to add: Ctrl-C and the closing of the console end the context of every command.
func (*Command) handleSignals(run func(*cobra.Command, []string) error) func(*cobra.Command, []string) error {
	return run
}

func start(job, streams) (*Process, error) { return nil, errUnsupported }

// There is no supervisor to wake, or to share a clock with.

func wake(*os.Process) error { return errUnsupported }

func now() instant { return 0 }

func maxArgBytes() int { return 0 }
