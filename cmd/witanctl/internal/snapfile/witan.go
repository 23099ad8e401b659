package snapfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// stopGrace is how long witan gets to stop by itself after an interruption. Ctrl-C reaches it directly, and a
// second signal would end it before it has cleaned up.
const stopGrace = time.Second

// Witan runs `witan snapshot ARGS`. Only the server's program knows data directories and etcd's
// files; witanctl stays small and portable without that code. witan prints its own errors, and its exit code
// becomes witanctl's.
func Witan(ctx context.Context, app *cli.App, stdin io.Reader, stdout io.Writer, args ...string) error {
	program, err := findWitan()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, program, append([]string{"snapshot"}, args...)...) //nolint:gosec // no shell reads the arguments
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, app.Stderr
	cmd.Cancel = func() error {
		time.AfterFunc(stopGrace, func() { _ = cmd.Process.Signal(syscall.SIGTERM) }) // it may have ended
		return nil
	}
	err = cmd.Run()
	switch exit, ended := errors.AsType[*exec.ExitError](err); {
	case err == nil || cmd.ProcessState != nil && cmd.ProcessState.Success():
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case ended && exit.Exited():
		return cli.Exit(exit.ExitCode())
	}
	return fmt.Errorf("%s: %w", program, err)
}

// findWitan prefers the program beside witanctl, which is of the same release.
func findWitan() (string, error) {
	self, err := os.Executable()
	if err == nil {
		self, err = filepath.EvalSymlinks(self)
	}
	if err == nil {
		if beside, err := exec.LookPath(filepath.Join(filepath.Dir(self), "witan")); err == nil {
			return beside, nil
		}
	}
	program, err := exec.LookPath("witan")
	if err != nil {
		return "", errors.New("this needs the server's program witan, which is neither beside witanctl nor on PATH; install it, or run the command on a member's machine")
	}
	return program, nil
}
