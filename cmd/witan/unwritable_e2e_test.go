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

// The image runs as user 65532, and a directory that root has made or used is closed to it.
func TestE2EUnwritableDataDirectory(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("SKIPPED: only root can run a process as another user")
	}
	root, err := os.MkdirTemp("", "witan") //nolint:usetesting // others may not enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	shell := func(script string) {
		t.Helper()
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = root
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	p := startProcess(t, filepath.Join(root, "used"))
	download(t, p.url, filepath.Join(root, "b.wbk"))
	p.Stop(t, syscall.SIGTERM)
	shell(`cp "$(command -v witan)" .; chmod 755 . witan b.wbk; mkdir -m 755 open; mkdir -m 700 closed; mkdir -m 500 own
		chown -R 65532:65532 own used; chown -R 0:0 used/group-0`)
	serve := append(append(peerFlags(t, "a"), clientFlags(t)...), "--data-dir")
	restore := []string{"restore", "--from", "b.wbk", "--data-dir"}
	for _, tc := range []struct {
		args      []string
		dir, want string
	}{
		{serve, "open", "chown -R 65532:65532 " + root + "/open as root"},
		{append([]string{"--peer-auto-tls"}, serve...), "open", "fsGroup: 65532"},
		{serve, "closed", "chown -R 65532:65532 " + root + "/closed"},
		{serve, "closed/below", "chmod o+x " + root + "/closed"},
		{serve, "missing/below", "mkdir -p " + root + "/missing/below && chown 65532:65532"},
		{serve, "own", "chmod -R u+rwX"},
		{serve, "used", "used/group-0, which has the owner 0"},
		{restore, "open", "chown -R 65532:65532"},
		{[]string{"recover", "--apply"}, "used", "chown -R 65532:65532 used"},
	} {
		cmd := exec.CommandContext(t.Context(), "./witan", append(tc.args[:len(tc.args):len(tc.args)], tc.dir)...)
		cmd.Dir, cmd.SysProcAttr = root, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65532, Gid: 65532}}
		out, err := cmd.CombinedOutput()
		if text := strings.ReplaceAll(string(out), `\u0026`, "&"); cmd.ProcessState.ExitCode() != exitFailed ||
			!strings.Contains(text, "cannot be written: user 65532 may not") || !strings.Contains(text, tc.want) {
			t.Errorf("%s %s: %v, want %q:\n%s", tc.args[0], tc.dir, err, tc.want, out)
		}
	}

	// A user who may only read a directory can examine it, as on a read-only mount.
	shell(`chown -R 65532:65532 used; chmod -R a+rX used; mkdir -m 777 tmp`)
	for _, args := range []string{"verify used", "recover used", "export --from used --to tmp/s.db"} {
		cmd := exec.CommandContext(t.Context(), "./witan", strings.Fields(args)...)
		cmd.Dir, cmd.Env = root, []string{"TMPDIR=" + filepath.Join(root, "tmp")}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65531, Gid: 65531}}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", args, err, out)
		}
	}
	// Root leaves no file of its own.
	for _, args := range []string{"verify used", "recover used", "recover --apply used", "restore b.wbk --data-dir own"} {
		shell("rm -f used/lock; ./witan " + args + "; ! find used own -user 0 | grep .")
	}
}
