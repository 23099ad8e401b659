package snapfile

import (
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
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

// findWitan prefers the program beside witanctl, which is of the same release. Playbooks install it under etcd's names.
func findWitan() (string, error) {
	dirs := []string{""} // LookPath searches PATH for a name without a directory
	self, err := os.Executable()
	if err == nil {
		self, err = filepath.EvalSymlinks(self)
	}
	if err == nil {
		dirs = []string{filepath.Dir(self), ""}
	}
	for _, dir := range dirs {
		for _, name := range []string{"witan", "etcd", "etcdutl"} {
			program, err := exec.LookPath(filepath.Join(dir, name))
			if err == nil && (name == "witan" || isWitan(program)) {
				return program, nil
			}
		}
	}
	return "", errors.New("this needs the server's program witan, which is neither beside witanctl nor on PATH, " +
		"under its own name or as etcd or etcdutl; install it, or run the command on a member's machine")
}

// isWitan reads a program instead of asking it, because an etcd can be a script that starts a server whatever its arguments are.
func isWitan(program string) bool {
	info, err := buildinfo.ReadFile(program)
	return err == nil && strings.HasSuffix(info.Path, "/cmd/witan")
}
