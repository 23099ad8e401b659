package main

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestSession runs the session of docs/cli.md against a new member.
func TestSession(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(cliPage)
	_, session, found := strings.Cut(string(page), "```console\n$ ")
	if err != nil || !found {
		t.Fatalf("no session in %s: %v", cliPage, err)
	}
	session, _, _ = strings.Cut(session, "\n```")
	env := append(testEnv(binaries.Start(t).URL), "PATH="+os.Getenv("PATH"), "TZ=UTC")
	dir, timestamp := t.TempDir(), regexp.MustCompile(`[\d-]{10}T[\d:.]+Z +|TIME +`)
	for step := range strings.SplitSeq(session, "\n$ ") {
		line, want, _ := strings.Cut(step+"\n", "\n")
		cmd := exec.Command("sh", "-c", line)
		cmd.Dir, cmd.Env = dir, env
		got, err := cmd.CombinedOutput()
		if timestamp.ReplaceAllString(string(got), "") != timestamp.ReplaceAllString(want, "") {
			t.Errorf("$ %s (%v)\n%swant:\n%s", line, err, got, want)
		}
	}
}
