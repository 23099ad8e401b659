package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// TestSmoke is the short run of the real binaries: what witanctl writes through either API outlasts a kill of witan.
func TestSmoke(t *testing.T) {
	launch.KeepInShort(t)
	t.Parallel()
	witanctl, m := binaries.Binary(t, "witanctl"), binaries.Start(t)
	expect := func(line, want string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), witanctl, strings.Fields(line)...)
		cmd.Env, cmd.Stderr = testEnv(m.URL), t.Output()
		if out, err := cmd.Output(); err != nil || string(out) != want {
			t.Fatalf("witanctl %s: got %q, %v, want %q", line, out, err, want)
		}
	}
	expect("set /k two", "two\n")
	expect("put /k three", "OK\n")
	m.Restart()
	m.AwaitHealthy()
	expect("get --quorum /k", "two\n")
	expect("v3 get /k", "/k\nthree\n")
}
