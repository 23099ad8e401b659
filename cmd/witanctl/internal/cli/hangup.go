package cli

import (
	"context"
	"os/signal"
	"syscall"
)

// UntilHangup returns a context that also ends when the terminal is closed, except under nohup. It is for a command
// that must remove a temporary file first. The caller calls stop.
func UntilHangup(ctx context.Context) (_ context.Context, stop func()) {
	if signal.Ignored(syscall.SIGHUP) {
		return ctx, func() {}
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}
