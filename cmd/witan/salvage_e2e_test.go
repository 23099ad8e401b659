//go:build e2e

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestE2ESalvage follows the advice for an only member whose raft log does not open.
func TestE2ESalvage(t *testing.T) {
	t.Parallel()
	witan := func(status int, want string, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "witan", args...)
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != status || !strings.Contains(string(out), want) {
			t.Fatalf("%s: %v, want %q:\n%s", args, cmd.ProcessState, want, out)
		}
	}
	dir := t.TempDir()
	p := startProcess(t, dir)
	put(t, p.url, "/k", "the last copy")
	for _, pattern := range []string{"*.sst", "MANIFEST-*"} {
		p.Stop(t, syscall.SIGTERM)
		startProcess(t, dir).Stop(t, syscall.SIGTERM) // a start writes a table
		for _, path := range valueOf(filepath.Glob(filepath.Join(dir, "raft/*/*/logdb-0", pattern)))(t) {
			b := valueOf(os.ReadFile(path))(t)
			copy(b[10:], "other bytes")
			if err := os.WriteFile(path, b, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		file := filepath.Join(t.TempDir(), "s.db")
		witan(exitFailed, "--salvage", "export", "--from", dir, "--to", file)
		witan(exitFailed, "--without-users", "export", "--salvage", "--from", dir, "--to", file)
		witan(exitOK, "may be missing: members, users", "export", "--salvage", "--without-users", "--from", dir, "--to", file)
		witan(exitOK, "may lack keys and users", "restore", file, "--data-dir", t.TempDir())
		witan(exitOK, "recover --apply --salvage --without-users", "recover", dir)
		witan(exitFailed, "--without-users", "recover", "--apply", "--salvage", dir)
		witan(exitOK, "may be missing: members, users", "recover", "--apply", "--salvage", "--without-users", dir)
		p = startProcess(t, dir)
		if _, body := get(t, p.url+"/v2/keys/k"); !strings.Contains(body, "the last copy") {
			t.Errorf("%s: %s", pattern, body)
		}
	}
	if kept, _ := filepath.Glob(filepath.Join(dir, "raft*.damaged")); len(kept) != 2 {
		t.Errorf("the kept logs are %q", kept)
	}
}
