//go:build e2e

package main

import (
	"archive/tar"
	"hash/crc32"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// wantSubcommand runs witan to its end, and checks its status and parts of its output.
func wantSubcommand(t *testing.T, args []string, status int, parts ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "witan", args...)
	out, err := cmd.CombinedOutput()
	t.Logf("$ witan %s\n%s", strings.Join(args, " "), out)
	for _, part := range parts {
		if cmd.ProcessState.ExitCode() != status || !strings.Contains(string(out), part) {
			t.Fatalf("%v; want status %d and %q", err, status, part)
		}
	}
	return string(out)
}

// mustSetKey writes a key, through elections if need be.
func mustSetKey(t *testing.T, p *process, key string) {
	t.Helper()
	poll.Until(t, key+" is written", func() bool {
		code, _ := put(t, p.url, key+"?prevExist=false", "v")
		return code == http.StatusCreated || code == http.StatusPreconditionFailed
	})
}

func checksumOfDir(t *testing.T, dir string) uint32 {
	t.Helper()
	sum := crc32.NewIEEE()
	if err := tar.NewWriter(sum).AddFS(os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return sum.Sum32()
}

// TestE2ERecover loses a quorum, compares what is left, and goes on with one member.
func TestE2ERecover(t *testing.T) {
	settings, dirs := membersNamed(t, "a", "b", "c", "d"), []string{t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()}
	members := startMembers(t, settings, dirs, "--groups", "2", "--auth-guest", "all")
	a, b := dirs[0], dirs[1]
	change(t, members[0], `PUT /v2/auth/users/root {"user":"root","password":"secret"}`, "PUT /v2/auth/enable") // guests keep all keys
	mustSetKey(t, members[1], "/k/early")
	wantSubcommand(t, []string{"recover", "--apply", a}, exitFailed, "stop the member first")
	wantSubcommand(t, []string{"recover", a}, exitFailed, "stop all members")
	members[1].Stop(t, syscall.SIGTERM)
	mustSetKey(t, members[0], "/k/late")
	for _, i := range []int{0, 2} {
		members[i].Stop(t, syscall.SIGTERM)
	}
	members[3].Stop(t, syscall.SIGKILL)

	before := checksumOfDir(t, a)
	wantSubcommand(t, append([]string{"recover"}, dirs...), exitOK, "No recovery is needed")
	wantSubcommand(t, []string{"recover", b, a, t.TempDir()}, exitOK, `have: 1, first of ["/k/late"]`, "cannot be used", "--apply "+a)
	wantSubcommand(t, []string{"recover", a, b, "--apply"}, exitUsage, "--apply DIR")
	if checksumOfDir(t, a) != before {
		t.Error("a dry run has changed the directory")
	}

	wantSubcommand(t, []string{"verify", a}, exitOK, "v2 users read: 1", "guard the keys of the v3 API too")
	wantSubcommand(t, []string{"recover", "--apply", a}, exitOK, "the only member", "witanctl member add", "v2 users kept: 1", "guard the keys of the v3 API too")
	alone := startProcess(t, a, append(settings[0], "--groups", "2")...)
	mustSetKey(t, alone, "/k/alone")
	for _, path := range []string{"/v2/keys/k/early", "/v2/keys/k/late", "/v2/history/k/late"} {
		if code, body := get(t, alone.url+path); !strings.Contains(body, `"value":"v"`) {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
}
