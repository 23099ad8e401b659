package examples

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// runScript runs a script with the binaries in bin, and checks that it leaves no process and no file.
func runScript(t *testing.T, bin string, argv ...string) (output string, exitCode int) {
	t.Helper()
	// Unlike t.TempDir, it is short enough for sockets and open to the user that runs PostgreSQL.
	tmp, err := os.MkdirTemp("", "ex") //nolint:usetesting // see above
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(tmp) })
	if err := os.Chmod(tmp, 0o755); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	// A user's settings must not matter: each of these would break an example that heeds it.
	cmd.Env = append(os.Environ(), "TMPDIR="+tmp, "WITAN_BIN="+bin,
		"WITANCTL_API=3", "ETCDCTL_USERNAME=nobody:wrong", "WITAN_GROUPS=many", "http_proxy=no-such-scheme://")
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	if files, _ := filepath.Glob(tmp + "/*"); len(files) > 0 {
		t.Errorf("files are left: %q", files)
	}
	if processes := processesIn(tmp); len(processes) > 0 {
		t.Errorf("processes are left: %q", processes)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// processesIn returns the processes whose working directory, arguments or variables name a path below dir.
func processesIn(dir string) (found []string) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, p := range processes {
		cwd, _ := os.Readlink(p + "/cwd")
		args, _ := os.ReadFile(p + "/cmdline")
		variables, _ := os.ReadFile(p + "/environ")
		if strings.Contains(cwd+string(args)+string(variables), dir+"/") {
			found = append(found, p+" "+string(args))
		}
	}
	return found
}

// However an example ends, it says why and leaves nothing: no child, no daemon, no stopped process.
func TestFrame(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{"witan", "witanctl"} {
		if err := os.Symlink("/bin/false", filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	const begin = `source ./lib.sh
		spawn family 'sh -c "sleep 600 & (setsid sleep 600 &); echo up; wait"'
		await_log family up
		pause family
		`
	for _, c := range []struct {
		name, end string
		exitCode  int
		want      []string
	}{
		{"success", `run 'echo "[${WITANCTL_API-}${http_proxy-}]"'; expect '^\[\]$'`, 0, []string{"passed in"}},
		{"failure", `run 'echo yes'; expect no`, 1, []string{"FAILED: expected 'no' in: yes", "the end of family.log\nup"}},
		{"signal", `at_exit 'echo cleaned'; run 'kill $$; sleep 600'`, 143, []string{"cleaned"}},
		{"missing programs", `need sh dash no-such-a package-a '/no/*/such-b' package-b`, 1, []string{
			"no-such-a is missing; it is in the Debian package package-a", "apt-get install package-a package-b\n",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			output, exitCode := runScript(t, bin, "bash", "-c", begin+c.end)
			if exitCode != c.exitCode {
				t.Errorf("exit code %d, want %d:\n%s", exitCode, c.exitCode, output)
			}
			for _, want := range c.want {
				if !strings.Contains(output, want) {
					t.Errorf("the output lacks %q:\n%s", want, output)
				}
			}
		})
	}
}
