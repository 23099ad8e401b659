//go:build e2e

package render

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EDestinationsOfOthers needs root, to own files that witanctl may not change, and to mount.
func TestE2EDestinationsOfOthers(t *testing.T) {
	if os.Geteuid() != 0 || exec.Command("unshare", "--mount", "true").Run() != nil {
		t.Skip("SKIPPED: needs root and a mount namespace")
	}
	binaries.Program(t, "setpriv")
	endpoint := binaries.Start(t).URL
	// Each script renders twice, and the second run must change nothing.
	const prelude = `set -e
echo new >t; echo 'old and longer' >out; chmod 644 t out
as='setpriv --reuid 4001 --regid 4001 --groups 4002'
render() { $as /proc/self/fd/9 template t out --once --check 'grep -q new {{.src}}' --reload 'echo reloaded' "$@"; }
twice() { render "$@"; render "$@"; cat out; stat -c %u:%g:%a out; }
`
	const updated = "reloaded\nupdated out\nnew\n"
	for name, tc := range map[string]struct{ script, want string }{
		"another's file":       {"chmod 777 .; chgrp 4002 out; twice", "out: it now belongs to this user, who may not give it another owner or group\n" + updated + "4001:4002:644"},
		"private but writable": {"chmod 777 .; chgrp 4002 out; chmod 660 out; twice", updated + "0:4002:660"},
		"read-only directory":  {"chmod 755 .; chown 4001 out; twice", updated + "4001:0:644"},
		"sticky directory":     {"chmod 1777 .; chmod 666 out; twice", updated + "0:0:666"},
		"bind mount":           {"as=; echo older >real; mount --bind real out; twice --mode 600; cat real", updated + "0:0:600\nnew"},
		"full disk":            {"as=; mkdir small; mount -t tmpfs -o size=4k none small; cp out small; mount --bind small/out out; seq -f 'new %g' 9999 >t; render 2>&1 | grep -o 'no space left'; cat out", "no space left\nold and longer"},
		"configured owner":     {"chmod 777 .; render --owner 4003 || cat out", "Error:  out: cannot set its owner and group: operation not permitted\nold and longer"},
		"confd's owner": {
			`chmod 777 .; mkdir conf.d; printf '[template]\nsrc="../t"\ndest="out"\nuid=4003' >conf.d/a.toml; chmod -R a+rX conf.d; chown 4001 out
			for run in 1 2; do $as /proc/self/fd/9 template --confdir . --once 2>/dev/null; done; cat out`, "updated out\nnew",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil {
				t.Fatal(err)
			}
			// The user may not be able to reach the program by its path.
			cmd := exec.Command("sh", "-c", `exec 9<"$0"; `+prelude+tc.script, binaries.Binary(t, "witanctl"))
			cmd.Env = append(os.Environ(), "WITANCTL_ENDPOINTS="+endpoint, "WITANCTL_TIMEOUT=1m", "WITANCTL_TOTAL_TIMEOUT=1m", "TMPDIR=/tmp")
			cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
			if got, err := cmd.CombinedOutput(); err != nil || strings.TrimSpace(string(got)) != tc.want {
				t.Errorf("%v:\n%s\nwant:\n%s", err, got, tc.want)
			}
		})
	}
}
