//go:build e2e

package main

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// TestE2EEtcdctlV3 runs the real etcdctl with its default API against a member
// and a gateway.
func TestE2EEtcdctlV3(t *testing.T) {
	binaries.Program(t, "etcdctl")
	client, peer := freeURL(t), freeURL(t)
	startProcess(t, t.TempDir(), "--name", "a", "--groups", "2", "--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)
	gateway := startProcess(t, t.TempDir(), "--proxy", "on", "--initial-cluster", "a="+peer).url
	poll.Until(t, "the gateway knows the member", func() bool { return len(endpointsOf(t, gateway)) == 1 })
	id := idOf(t, client, "a")
	for _, endpoint := range []string{client, gateway} {
		for _, step := range [][2]string{
			{"member list", id + ", started, a, " + peer + ", " + client + ", false"},
			{"endpoint status", endpoint + ", " + id + ", 3.7.…, …B, true, false, …"},
			{"endpoint health", endpoint + " is healthy: …"},
			{"put a b", "OK"},
			{"--user me:pw get a", "a\nb"},
			{"del a", "1"},
			{"lease grant 60", "lease … granted with TTL(60s)"},
			{"lock mine true", ""},
		} {
			cmd := exec.CommandContext(t.Context(), "etcdctl", strings.Fields(step[0])...)
			cmd.Env = append(os.Environ(), "ETCDCTL_API=3", "ETCDCTL_ENDPOINTS="+endpoint, "ETCDCTL_COMMAND_TIMEOUT=1m", "ETCDCTL_DIAL_TIMEOUT=1m")
			out, err := cmd.CombinedOutput()
			lines := slices.DeleteFunc(strings.Split(string(out), "\n"), func(line string) bool { return strings.HasPrefix(line, `{"level"`) })
			if err != nil || !matchesLines(step[1], strings.TrimSpace(strings.Join(lines, "\n"))) {
				t.Errorf("etcdctl %s: %v\n got %s\nwant %s", step[0], err, out, step[1])
			}
		}
	}
}
