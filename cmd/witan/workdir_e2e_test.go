//go:build e2e

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EForbiddenWorkingDirectory(t *testing.T) {
	args := []string{"-c", `chmod 0 . && exec "$@" --version`, "sh"}
	if os.Getuid() == 0 { // root may enter anything, unless it gives up its capabilities
		args = append(args, binaries.Program(t, "setpriv"), "--bounding-set=-all", "--inh-caps=-all")
	}
	cmd := exec.Command("sh", append(args, "witan")...)
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "relative paths start at /") || !strings.Contains(string(out), "Witan Version") {
		t.Errorf("%v: %s", err, out)
	}
}
