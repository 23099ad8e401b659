//go:build unix

package child

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// leaveTime is how long a stop signal waits for the cleanup of Suspendable.
const leaveTime = 2 * time.Second

var (
	// passedSignals go from witanctl to a running command.
	passedSignals = []os.Signal{syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}
	// stopSignals are those of job control that a process can catch.
	stopSignals = []os.Signal{syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU}
)

type runFunc = func(*cobra.Command, []string) error

// hangupError ends the context of a command after SIGHUP or SIGQUIT.
type hangupError struct{ syscall.Signal }

func (e hangupError) Error() string { return e.String() }

// handleSignals keeps a signal from ending witanctl before it has removed its
// keys. SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 are passed on while the command
// runs. At other times the first two end the context. With SIGPIPE caught, a
// write to a closed pipe is an error. The exit code is that of the signal.
func (c *Command) handleSignals(run runFunc) runFunc {
	return func(cmd *cobra.Command, args []string) error {
		ctx, cancel := context.WithCancelCause(cmd.Context())
		cmd.SetContext(ctx)
		defer cancel(nil)
		caught := append([]os.Signal{syscall.SIGPIPE}, passedSignals...)
		signals := make(chan os.Signal, len(caught))
		signal.Notify(signals, slices.DeleteFunc(caught, signal.Ignored)...) // respect nohup
		defer close(signals)
		defer signal.Stop(signals)
		go func() {
			for sig := range signals {
				c.handle(sig.(syscall.Signal), cancel)
			}
		}()
		err := run(cmd, args)
		if hangup, ok := errors.AsType[hangupError](context.Cause(ctx)); ok && (err == nil || errors.Is(err, context.Canceled)) {
			return cli.Exit(exitSignalBase + int(hangup.Signal))
		}
		if failed, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(failed, syscall.EPIPE) {
			return cli.Exit(exitSignalBase + int(syscall.SIGPIPE))
		}
		return err
	}
}

func (c *Command) handle(sig syscall.Signal, cancel context.CancelCauseFunc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case sig == syscall.SIGPIPE:
	case c.latest != nil:
		c.latest.Signal(sig)
	case sig == syscall.SIGHUP || sig == syscall.SIGQUIT:
		cancel(hangupError{sig})
	}
}

// Suspendable calls wait, which must give up its place in a queue when its
// context ends. On Ctrl-Z or another stop signal it ends that context before
// witanctl stops, and calls wait again when witanctl is continued.
func Suspendable[T any](ctx context.Context, wait func(context.Context) (T, error)) (T, error) {
	caught := slices.DeleteFunc(slices.Clone(stopSignals), isIgnored)
	if !canCatchStops || len(caught) == 0 {
		return wait(ctx)
	}
	for {
		attempt, cancel := context.WithCancel(ctx)
		signals := make(chan os.Signal, 2*len(stopSignals))
		signal.Notify(signals, append(slices.Clip(caught), syscall.SIGCONT)...)
		returned, suspended := make(chan struct{}), make(chan bool)
		go func() { suspended <- suspendAfter(signals, caught, cancel, returned) }()
		result, err := wait(attempt)
		close(returned)
		again := <-suspended && errors.Is(err, context.Canceled) && ctx.Err() == nil
		cancel()
		if !again {
			return result, err
		}
	}
}

// suspendAfter waits for a stop signal or for returned, and gives the caught
// signals their default action back. It reports whether there was a stop signal.
func suspendAfter(signals chan os.Signal, caught []os.Signal, cancel func(), returned <-chan struct{}) (cancelled bool) {
	var pending os.Signal // the stop signal that no SIGCONT has followed
	var patience <-chan time.Time
	note := func(sig os.Signal) {
		if pending = sig; sig == syscall.SIGCONT {
			pending = nil
		} else if !cancelled {
			cancelled, patience = true, time.After(leaveTime)
			cancel()
		}
	}
	for waiting := true; waiting; {
		select {
		case sig := <-signals:
			note(sig)
		case <-returned:
			waiting = false
		case <-patience:
			waiting = false
		}
	}
	for _, sig := range caught {
		restoreDefault(sig)
	}
	for signal.Stop(signals); len(signals) > 0; {
		note(<-signals)
	}
	if pending != nil {
		raise(pending)
	}
	return cancelled
}
