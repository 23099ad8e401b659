//go:build e2e && linux

package deploytest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// TestE2EV3ProgramsOfClientsPage runs the v3 programs of docs/clients.md against a member with TLS and users.
func TestE2EV3ProgramsOfClientsPage(t *testing.T) {
	t.Parallel()
	witanctl := binaries.Binary(t, "witanctl")
	dir := startSecureMember(t)
	save := func(t *testing.T, heading, name string) string {
		file := filepath.Join(t.TempDir(), name)
		must(t, os.WriteFile(file, []byte(codeBlocks(t, "clients.md", heading)[0]), 0o600))
		return file
	}
	check := func(t *testing.T, program ...string) {
		// The programs write the same key, so neither may find the other's value.
		runWithRootEnv(t, dir, witanctl, "v3", "put", "/app/color", "red")
		wantText(t, runWithRootEnv(t, dir, program...), "blue")
		wantText(t, runWithRootEnv(t, dir, witanctl, "v3", "get", "/app/color"), "blue")
	}

	t.Run("Go", func(t *testing.T) {
		// With witanctl's module and compiler flags, etcd's client is already in the build cache.
		program := filepath.Join(t.TempDir(), "program")
		run(t, "env", "CGO_ENABLED=0", "go", "build", launch.QuickFlag, launch.QuickStdFlag, "-ldflags=-w",
			"-o", program, save(t, "v3 in Go", "main.go"))
		check(t, program)
	})
	t.Run("Python", func(t *testing.T) {
		need(t, "python3-etcd3", "/usr/bin/python3", "-c", "import etcd3")
		check(t, "/usr/bin/python3", save(t, "v3 in Python", "main.py"))
	})
}

// startSecureMember runs `witan init`, starts the member on free ports, and returns the directory of root.env.
func startSecureMember(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	witan := binaries.Binary(t, "witan")
	clientURL := "https://" + freeport.Address(t)
	peerURL := "https://" + freeport.Address(t)
	settings := []string{
		"--address", "127.0.0.1", "--cluster-key", dir + "/cluster.key", "--data-dir", dir + "/data",
		"--listen-client-urls", clientURL, "--advertise-client-urls", clientURL,
		"--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL,
	}
	run(t, append([]string{witan, "init"}, settings...)...)
	launch.ForTest(t, exec.Command(witan, settings...))
	runWithRootEnv(t, dir, witan, "health", "--wait", patience.String(), "--endpoints", clientURL)
	return dir
}

// runWithRootEnv runs a command in dir, with the variables of the root.env there.
func runWithRootEnv(t *testing.T, dir string, command ...string) string {
	t.Helper()
	shell := []string{"env", "-C", dir, "WITANCTL_TIMEOUT=30s", "WITANCTL_TOTAL_TIMEOUT=1m", "sh", "-ec", `. ./root.env; exec "$@"`, "sh"}
	return run(t, append(shell, command...)...)
}
