//go:build e2e

package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EDoctorTellsWhyAMemberIsMissing expects the advice to remove a member only when it is gone.
func TestE2EDoctorTellsWhyAMemberIsMissing(t *testing.T) {
	t.Parallel()
	cluster := binaries.StartCluster(t, 3)
	await := func(pattern string) {
		t.Helper()
		binaries.Eventually(t, pattern, func() bool {
			out, _ := exec.Command("witanctl", "-C", cluster[0].URL, "doctor").Output() // a problem gives exit code 5
			return regexp.MustCompile(pattern).Match(out)
		})
	}
	last := cluster[2]
	last.Restart("--listen-client-urls", "http://"+binaries.FreeAddr(t))
	await(`m2 cannot be reached: .*has heard from it`)
	last.Kill()
	await(`m2 cannot be reached: .*member remove`)
	last.Restart("--listen-client-urls", last.URL, "--listen-peer-urls", "http://"+binaries.FreeAddr(t))
	await(`m2 is not ready: the member has not started yet`)
	binaries.Eventually(t, "a write says why it waits", func() bool {
		out, _ := exec.Command("witanctl", "--endpoints", last.URL, "--command-timeout", "2s", "put", "k", "v").CombinedOutput()
		return strings.Contains(string(out), "Trying again: the member has not started yet")
	})
}
