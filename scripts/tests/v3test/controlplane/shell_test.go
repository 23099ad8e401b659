package controlplane

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

const repository = "../../../.."

// shell runs an administrator's commands, in a directory of its own that has a link to deployments.
type shell struct {
	t   *testing.T
	dir string
	env []string
}

// shell returns a shell in which kubectl and helm use a namespace.
func (k *kubernetes) shell(t *testing.T, namespace string) *shell {
	t.Helper()
	dir, programs := t.TempDir(), t.TempDir()
	for link, target := range map[string]string{
		filepath.Join(dir, "deployments"):   filepath.Join(repository, "deployments"),
		filepath.Join(programs, "witan"):    servers.Binary(),
		filepath.Join(programs, "witanctl"): filepath.Join(*bin, "witanctl"),
		filepath.Join(programs, "etcdutl"):  filepath.Join(*bin, "test/etcdutl-3.7"),
	} {
		check(t, os.Symlink(absolute(t, target), link))
	}
	return &shell{t: t, dir: dir, env: []string{
		"PATH=" + programs + ":" + *kubePath + ":" + os.Getenv("PATH"),
		"HOME=" + dir, "KUBECONFIG=" + k.kubeconfig(t, namespace),
	}}
}

func absolute(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	check(t, err)
	return path
}

// job is a running script. Its Log has the standard error.
type job struct {
	*launch.Process
	stdout string // a file
}

// start runs a script in the background, at most until the test ends.
func (s *shell) start(script string) job {
	s.t.Helper()
	stdout, err := os.CreateTemp(s.dir, "stdout")
	check(s.t, err)
	defer stdout.Close()
	cmd := exec.Command("bash", "-e", "-o", "pipefail", "-c", script)
	cmd.Dir, cmd.Env, cmd.Stdout = s.dir, s.env, stdout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the script's children end with it
	process, err := launch.Start(cmd, stdout.Name()+".stderr")
	check(s.t, err)
	s.t.Cleanup(process.Kill)
	return job{process, stdout.Name()}
}

// output returns what the script has printed so far.
func (j job) output() string {
	text, _ := os.ReadFile(j.stdout) // start has created it
	return strings.TrimSpace(string(text))
}

// try runs a script, and returns its output. An error includes the standard error.
func (s *shell) try(script string) (string, error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), kubePatience)
	defer cancel()
	j := s.start(script)
	defer j.Kill()
	state, err := j.Wait(ctx)
	if err == nil && !state.Success() {
		err = &exec.ExitError{ProcessState: state}
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s\n%s", script, err, j.output(), j.Log())
	}
	return j.output(), nil
}

// run runs a script once, and returns its output.
func (s *shell) run(script string) string {
	s.t.Helper()
	out, err := s.try(script)
	check(s.t, err)
	return out
}

// retry repeats a script until it succeeds, and returns its output. Any request may fail when the leader changes.
func (s *shell) retry(script string) (out string) {
	s.t.Helper()
	servers.Eventually(s.t, func() (err error) {
		out, err = s.try(script)
		return err
	})
	return out
}

// expect fails the test unless the first successful run of a script prints want.
func (s *shell) expect(script, want string) {
	s.t.Helper()
	if got := s.retry(script); got != want {
		s.t.Fatalf("%s printed %q, want %q", script, got, want)
	}
}

// await repeats a script until it prints want.
func (s *shell) await(script, want string) {
	s.t.Helper()
	check(s.t, poll.For(kubePatience, func() error {
		got, err := s.try(script)
		if err == nil && got != want {
			pause(s.t.Context(), 300*time.Millisecond) // kubectl is too costly to run without a break
			return fmt.Errorf("%s prints %q, want %q", script, got, want)
		}
		return err
	}))
}

// refused repeats a script while it fails for other reasons than the given one. It must never succeed.
func (s *shell) refused(script, reason string) {
	s.t.Helper()
	servers.Eventually(s.t, func() error {
		out, err := s.try(script)
		if err == nil {
			s.t.Fatalf("%s succeeded, want an error with %q:\n%s", script, reason, out)
		}
		if !strings.Contains(err.Error(), reason) {
			return fmt.Errorf("want an error with %q: %w", reason, err)
		}
		return nil
	})
}

// write creates a file in the shell's directory.
func (s *shell) write(name, text string) {
	s.t.Helper()
	check(s.t, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
}

var (
	headingLine = regexp.MustCompile(`(?m)^##+ `)
	codeBlock   = regexp.MustCompile("(?s)```(?:sh|yaml)\n(.*?)\n *```")
)

// manualBlocks returns the code blocks under a heading of a page in docs. It fails the test unless there are count.
func manualBlocks(t *testing.T, page, heading string, count int) (blocks []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repository, "docs", page))
	check(t, err)
	for _, section := range headingLine.Split(string(text), -1) {
		if strings.HasPrefix(section, heading+"\n") {
			for _, match := range codeBlock.FindAllStringSubmatch(section, -1) {
				blocks = append(blocks, match[1])
			}
		}
	}
	if len(blocks) != count {
		t.Fatalf("%s has %d code blocks under %q, but the test follows %d", page, len(blocks), heading, count)
	}
	return blocks
}
