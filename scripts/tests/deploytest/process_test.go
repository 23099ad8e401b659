//go:build e2e && linux

package deploytest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

const (
	repository = "../../.."
	patience   = 2 * time.Minute
)

// try runs a command in the root of the repository and returns all its output.
func try(command ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute) // enough for a first build
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.WaitDelay = repository, patience
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", strings.Join(command, " "), err, out)
	}
	return strings.TrimSpace(string(out)), err
}

// run is try for a command that must succeed.
func run(t *testing.T, command ...string) string {
	t.Helper()
	out, err := try(command...)
	must(t, err)
	return out
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// need skips the test unless a command succeeds that shows a program to be there. If $CI is set the test fails.
func need(t *testing.T, what string, command ...string) {
	t.Helper()
	if _, err := try(command...); err != nil {
		if os.Getenv("CI") != "" {
			t.Fatalf("this test needs %s: %v", what, err)
		}
		t.Skipf("SKIPPED, NOT TESTED: this test needs %s: %v", what, err)
	}
}

// needPrivilege skips the test unless the command succeeds, also if $CI is set.
func needPrivilege(t *testing.T, what string, command ...string) {
	t.Helper()
	if _, err := try(command...); err != nil {
		t.Skipf("SKIPPED, NOT TESTED: this test needs %s: %v", what, err)
	}
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Fatalf("%q is missing in:\n%s", part, text)
		}
	}
}

// eventually calls check until it returns nil. Containers and cached names may take longer than poll.Limit.
func eventually(t *testing.T, check func() error) {
	t.Helper()
	must(t, poll.For(patience, check))
}

// step runs a part of a test that later parts depend on.
func step(t *testing.T, name string, f func(*testing.T)) {
	t.Helper()
	if !t.Run(name, f) {
		t.FailNow()
	}
}

// isolated is inNamespaces for a parallel test.
func isolated(t *testing.T, prepare, test func(t *testing.T, dir string)) {
	inNamespaces(t, func(t *testing.T, dir string) {
		prepare(t, dir) // before Parallel, so that only one make runs at a time
		t.Parallel()
	}, test)
}

// inNamespaces calls prepare, and then test in a child process with its own mount,
// network and process namespaces. Both get the same empty directory. However
// the test ends, the kernel removes its mounts, devices and processes.
func inNamespaces(t *testing.T, prepare, test func(t *testing.T, dir string)) {
	const variable = "DEPLOYTEST_DIR"
	if dir := os.Getenv(variable); dir != "" && os.Getpid() == 1 {
		run(t, "mount", "-t", "tmpfs", "tmpfs", "/run")
		run(t, "ip", "link", "set", "lo", "up")
		test(t, dir)
		return
	}
	unshare := []string{"unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc"}
	need(t, "unshare and ip", "sh", "-c", "command -v unshare && command -v ip")
	needPrivilege(t, "root and namespaces", append(unshare, "ip", "link")...)
	dir := t.TempDir()
	prepare(t, dir)
	cmd := exec.Command(unshare[0], append(unshare[1:], os.Args[0], "-test.v", "-test.timeout=10m", "-test.run=^"+t.Name()+"$")...)
	cmd.Env = append(os.Environ(), variable+"="+dir)
	out, err := cmd.CombinedOutput()
	t.Logf("in its namespaces:\n%s", out)
	must(t, err)
}

// connect makes a network namespace with an address on a bridge.
func connect(t *testing.T, name, bridge, address string) {
	run(t, "sh", "-ec", fmt.Sprintf(`ip netns add %[1]s
		ip link add %[1]s up master %[2]s type veth peer name eth0 netns %[1]s
		ip -n %[1]s address add %[3]s/24 dev eth0
		ip -n %[1]s link set eth0 up
		ip -n %[1]s link set lo up`, name, bridge, address))
}

// stop sends SIGTERM to all, and fails unless that is what ends them.
func stop(t *testing.T, all ...*launch.Child) {
	t.Helper()
	for _, c := range all {
		must(t, c.Signal(syscall.SIGTERM))
	}
	for _, c := range all {
		if c.AwaitExit(t).Signal() != syscall.SIGTERM {
			t.Fatalf("after SIGTERM: %v", c.Cmd.ProcessState)
		}
	}
}
