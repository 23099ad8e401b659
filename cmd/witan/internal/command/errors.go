package command

import (
	"errors"
	"fmt"
	"io"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/systemd"
)

// Exit statuses, as etcd has them (docs/internals/v2-contract.md §5.1).
const (
	ExitOK     = 0
	ExitFailed = 1
	ExitUsage  = 2
)

// StatusError is the exit status of a command that has printed its result itself.
type StatusError int

func (e StatusError) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// Usagef returns an error for a malformed command line.
func Usagef(format string, args ...any) error {
	return &config.UsageError{Err: fmt.Errorf(format, args...)}
}

// Warn prints warnings when there is no logger.
func Warn(stderr io.Writer, warnings ...string) {
	for _, warning := range warnings {
		fmt.Fprintf(stderr, "witan: warning: %s\n", warning)
	}
}

// Report prints each of the joined errors on its own line, and returns the exit status.
func Report(stderr io.Writer, err error) int {
	return report(stderr, err, "usage: witan [--name=value …]; witan --help lists the settings")
}

func report(stderr io.Writer, err error, usage string) int {
	if status, printed := errors.AsType[StatusError](err); printed || err == nil {
		return int(status)
	}
	if systemd.IsJournal(stderr) {
		stderr = systemd.ErrorWriter{Writer: stderr}
	}
	if _, malformed := errors.AsType[*config.UsageError](err); malformed {
		fmt.Fprintf(stderr, "witan: %v\n%s\n", err, usage)
		return ExitUsage
	}
	for _, e := range splitErrors(err) {
		fmt.Fprintf(stderr, "witan: %v\n", e)
	}
	return ExitFailed
}

// splitErrors undoes errors.Join, recursively.
func splitErrors(err error) []error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	var all []error
	for _, e := range joined.Unwrap() {
		all = append(all, splitErrors(e)...)
	}
	return all
}
