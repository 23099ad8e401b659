//go:build e2e

package etcdclients

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// stepTimeout is longer than any wait of a story, so that the story can report what it waited for.
const stepTimeout = 2 * time.Minute

// program is the running story of one library.
type program struct {
	t       *testing.T
	process *os.Process
	stdin   io.Writer
	stdout  *bufio.Scanner
}

func startProgram(t *testing.T, command []string, env ...string) *program {
	stderr, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	must(t, err)
	defer stderr.Close()

	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...) //nolint:gosec // a command of clients_test.go
	cmd.Env = append(os.Environ(), env...)
	cmd.Stderr = stderr
	stdin, err := cmd.StdinPipe()
	must(t, err)
	stdout, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())

	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test's context has killed it
		if t.Failed() {
			t.Logf("standard error:\n%s", readFile(t, stderr.Name()))
		}
	})
	return &program{t: t, process: cmd.Process, stdin: stdin, stdout: bufio.NewScanner(stdout)}
}

// perform tells the program to perform a step, and returns the outcome.
func (p *program) perform(step string, arguments ...string) string {
	p.t.Helper()
	timeout := time.AfterFunc(stepTimeout, func() { _ = p.process.Kill() })
	defer timeout.Stop()

	fmt.Fprintln(p.stdin, strings.Join(append([]string{step}, arguments...), " "))
	if !p.stdout.Scan() {
		p.t.Fatalf("%s: the program has ended, or has not answered within %v", step, stepTimeout)
	}
	return p.stdout.Text()
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return string(content)
}
