//go:build e2e

package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// Under Compose, a URL that a member advertises for the host leads to another member in a container.
func TestE2EHealthOfAnotherMemberDoesNotCount(t *testing.T) {
	c := binaries.StartCluster(t, 3)
	c[1].Restart("--advertise-client-urls", c[0].URL+","+c[1].URL)
	c[1].AwaitHealthy()
	c[1].Kill()
	binaries.Eventually(t, "the dead member is reported", func() bool {
		out, _ := exec.CommandContext(t.Context(), binaries.Binary(t, "witanctl"), "-C", c[0].URL, "cluster-health").Output()
		return strings.Contains(string(out), "another member answers there") && strings.Contains(string(out), "cluster is degraded")
	})
}
