package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/internal/util/tlserror"
	"github.com/witan-kv/witan/openapi/client"
)

// The exit codes. All but the last are those of etcdctl.
const (
	ExitOK             = 0
	ExitFailure        = 1 // bad arguments, or a failure that has no code of its own
	ExitConnection     = 2 // no endpoint responded at the start
	ExitUnknownCommand = 3
	ExitServer         = 4 // a request failed
	ExitUnhealthy      = 5
	ExitInterrupted    = 130
)

// exitError is an error with an exit code.
type exitError struct {
	code  int
	err   error // nil to print nothing
	plain bool  // print it without "Error:"
}

func (e *exitError) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

// Exit returns an error that ends witanctl with code and prints nothing.
func Exit(code int) error { return &exitError{code: code} }

// Failf returns an error that ends witanctl with code. Other errors give
// ExitServer if they come from a request, and otherwise ExitFailure.
func Failf(code int, format string, args ...any) error {
	return &exitError{code: code, err: fmt.Errorf(format, args...)}
}

// ExitCode returns the code that err was given by Exit, Failf or Plain, or ExitOK if it has none.
func ExitCode(err error) int {
	if exit, coded := errors.AsType[*exitError](err); coded {
		return exit.code
	}
	return ExitOK
}

// Usagef returns an error about the arguments.
func Usagef(format string, args ...any) error { return Failf(ExitFailure, format, args...) }

// Plain makes err print without "Error:" and exit with ExitFailure, as errors
// of etcdctl's member, user, role and auth commands do. It does not change nil,
// or an error that already has an exit code.
func Plain(err error) error {
	if _, coded := errors.AsType[*exitError](err); coded || err == nil {
		return err
	}
	return &exitError{code: ExitFailure, err: err, plain: true}
}

// Plainf is Plain for a new error.
func Plainf(format string, args ...any) error { return Plain(fmt.Errorf(format, args...)) }

// renamedFlagsError is an error of a connection that has flags of its own.
type renamedFlagsError struct {
	error
	names *strings.Replacer
}

func (e renamedFlagsError) Unwrap() error { return e.error }

// WithFlagNames makes the hint for err name other flags than the global ones.
func WithFlagNames(err error, names *strings.Replacer) error { return renamedFlagsError{err, names} }

// report prints err and returns the exit code.
func (a *App) report(ctx context.Context, cmd *cobra.Command, err error) int {
	if hinted, ok := errors.AsType[hintedError](err); ok {
		defer a.Hint(hinted.hint)
	}
	_, responded := errors.AsType[*client.Error](err)
	responded = responded || V3Code(err) != codes.OK
	exit, coded := errors.AsType[*exitError](err)
	switch {
	case coded && exit.err == nil:
		return exit.code
	case ctx.Err() != nil && (errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx)) || V3Code(err) == codes.Canceled):
		a.Warnf("%s", strings.TrimSuffix("Interrupted: "+Message(err), ": "+context.Canceled.Error()))
		return ExitInterrupted
	case coded:
	case responded || client.IsTemporary(err) || errors.Is(err, context.DeadlineExceeded):
		exit = &exitError{code: a.exitCode(ExitServer, ExitFailure)}
	default:
		exit = &exitError{code: ExitFailure}
	}
	line := reviseStaleAdvice(cmd, err, Message(err))
	if a.etcdctlV3 && !exit.plain {
		line = "Error: " + line
	} else if !exit.plain {
		line = "Error:  " + line
	}
	// Scripts get the server's errors exactly as etcdctl prints them.
	if hint := hintFor(cmd, err); hint != "" && (!responded || IsTerminal(a.Stderr)) {
		if renamed, ok := errors.AsType[renamedFlagsError](err); ok {
			hint = renamed.names.Replace(hint)
		}
		line += "; " + hint
	}
	a.Warnf("%s", line)
	hint := outageHint(Message(err))
	if advisesItself := hint == QuorumHint && cmd.Name() == "doctor"; !advisesItself {
		a.Hint(hint)
	}
	return exit.code
}

// hintFor says what to try after an error, or returns "".
func hintFor(cmd *cobra.Command, err error) string {
	response, responded := errors.AsType[*client.Error](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	_, unreachable := errors.AsType[unreachableError](err)
	switch {
	case V3Code(err) != codes.OK:
		return hintForV3(err)
	case tlserror.IsOutOfDate(err):
		return "renew that certificate (docs/without-key.md#renew-and-revoke), or correct the clock of this machine or of the server"
	case untrusted:
		return "check --ca-file and the host name in --endpoints"
	case notTLS:
		return "try http:// in --endpoints"
	case errors.Is(err, client.ErrOutcomeUnknown):
		return "check the result before you try again"
	case errors.Is(err, context.DeadlineExceeded):
		return "try 'witanctl doctor', or a longer --total-timeout"
	case (unreachable || client.IsTemporary(err)) && errors.Is(err, io.EOF):
		return "the server closed the connection; check http or https in --endpoints"
	case (unreachable || client.IsTemporary(err)) && !responded:
		return "check that the cluster runs, and --endpoints and the TLS flags"
	case !responded, strings.Contains(response.Cause, "--unprotected-api"): // the server names the cure
		return ""
	case response.Status == http.StatusUnauthorized:
		return "check --username and the user's roles"
	case response.Status == http.StatusNotFound && strings.HasSuffix(response.Message, "page not found"):
		return "--endpoints needs client URLs, not peer URLs, and etcd 3.4 needs --enable-v2"
	case response.Status >= http.StatusInternalServerError:
		return "try 'witanctl doctor'"
	case response.Code == client.ErrNotFile && cmd.Name() == "rm":
		return "add --recursive to remove a directory"
	}
	return map[client.Code]string{
		client.ErrKeyNotFound:    "'witanctl ls' and 'witanctl find' show what exists",
		client.ErrCompareFailed:  "'witanctl get -o extended' shows the current value and index",
		client.ErrNotFile:        "it is a directory, see 'witanctl ls'",
		client.ErrNotDir:         "a key with a value cannot have children",
		client.ErrKeyExists:      "'witanctl get' or 'witanctl ls' shows it",
		client.ErrDirNotEmpty:    "'witanctl rm --recursive' removes it with its content",
		client.ErrHistoryCleared: "use a newer index; members keep --event-history changes",
	}[response.Code]
}
