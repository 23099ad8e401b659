//go:build e2e

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestE2EEtcdctlV3 runs the real etcdctl with its default API against a member
// and a gateway.
func TestE2EEtcdctlV3(t *testing.T) {
	if _, err := exec.LookPath("etcdctl"); err != nil {
		t.Skip("SKIPPED: etcdctl is not installed")
	}
	client, peer := freeURL(t), freeURL(t)
	startProcess(t, t.TempDir(), "--name", "a", "--groups", "2", "--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)
	gateway := startProcess(t, t.TempDir(), "--proxy", "on", "--initial-cluster", "a="+peer).url
	eventually(t, "the gateway knows the member", func() bool { return len(endpointsOf(t, gateway)) == 1 })
	id := idOf(t, client, "a")
	const hint = "…\n…Unimplemented…set ETCDCTL_API=2, or use witanctl"
	for _, endpoint := range []string{client, gateway} {
		for command, want := range map[string]string{
			"member list":         id + ", started, a, " + peer + ", " + client + ", false",
			"endpoint status":     endpoint + ", " + id + ", 2.3.8, …B, true, false, …",
			"endpoint health":     endpoint + " is healthy: …",
			"put a b":             hint,
			"get a":               hint,
			"get health --prefix": hint,
			"member remove " + id: hint,
		} {
			cmd := exec.CommandContext(t.Context(), "etcdctl", strings.Fields(command)...)
			cmd.Env = append(os.Environ(), "ETCDCTL_API=3", "ETCDCTL_ENDPOINTS="+endpoint, "ETCDCTL_COMMAND_TIMEOUT=1m", "ETCDCTL_DIAL_TIMEOUT=1m")
			out, err := cmd.CombinedOutput()
			if !matchesLines(want, strings.TrimSpace(string(out))) || (err != nil) != (want == hint) {
				t.Errorf("etcdctl %s: %v\n got %s\nwant %s", command, err, out, want)
			}
		}
	}
}
