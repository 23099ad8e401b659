package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/hangup"
)

// signalled is the cause of a context that a signal ended.
type signalled struct {
	syscall.Signal
	ignored bool // the process inherited the signal as ignored
}

func (s signalled) Error() string { return fmt.Sprintf("received %v", s.Signal) }

// catchSignals returns a context that the first SIGINT or SIGTERM ends, with a
// signalled as its cause. So does SIGHUP for a subcommand, which can then remove
// its temporary files. After that the signals have their default effect
// again, so a second one ends the process at once. release undoes it all.
func catchSignals(parent context.Context) (ctx context.Context, release func()) {
	ctx, cancel := context.WithCancelCause(parent)
	received := make(chan os.Signal, 1)
	ignoresInterrupt := signal.Ignored(syscall.SIGINT) // Go does not inherit this for SIGTERM
	signal.Notify(received, syscall.SIGINT, syscall.SIGTERM)
	if hangup.Ends() {
		signal.Notify(received, syscall.SIGHUP)
	}
	go func() {
		select {
		case s := <-received:
			signal.Stop(received)
			cancel(signalled{s.(syscall.Signal), s == syscall.SIGINT && ignoresInterrupt})
		case <-ctx.Done():
		}
	}()
	return ctx, func() {
		signal.Stop(received)
		cancel(context.Canceled)
	}
}

// endAsSignalled ends the process the way the signal that stopped it would
// have, so that its parent sees "terminated by SIGTERM" as with etcd (docs/internals/v2-contract.md
// §5.9). Process 1 has no default signal actions and exits with 0, and so does
// a process that was started with the signal ignored, as a shell script does with
// SIGINT for "witan &". Without a signal it returns.
func endAsSignalled(ctx context.Context) {
	var s signalled
	if !errors.As(context.Cause(ctx), &s) {
		return
	}
	if os.Getpid() == 1 || s.ignored {
		os.Exit(0)
	}
	if err := syscall.Kill(os.Getpid(), s.Signal); err != nil {
		os.Exit(1)
	}
	time.Sleep(5 * time.Second) // wait for the signal to be delivered
	os.Exit(1)
}
