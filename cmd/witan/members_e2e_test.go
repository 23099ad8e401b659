//go:build e2e

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// TestE2EMembersWithEtcdctlV3 replaces the only member of a cluster by way of a learner, with the real
// etcdctl and the settings that it prints.
func TestE2EMembersWithEtcdctlV3(t *testing.T) {
	binaries.Program(t, "etcdctl")
	try := func(endpoint string, args ...string) string {
		cmd := exec.CommandContext(t.Context(), "etcdctl", args...)
		cmd.Env = append(os.Environ(), "ETCDCTL_API=3", "ETCDCTL_ENDPOINTS="+endpoint, "ETCDCTL_COMMAND_TIMEOUT=1m", "ETCDCTL_DIAL_TIMEOUT=1m")
		out, _ := cmd.CombinedOutput() // the text says whether it has failed
		return string(out)
	}
	expect := func(want, endpoint string, args ...string) string {
		t.Helper()
		out := try(endpoint, args...)
		if !strings.Contains(out, want) {
			t.Fatalf("etcdctl %q: want %q in\n%s", args, want, out)
		}
		return out
	}
	a, peerA, b, peerB := freeURL(t), freeURL(t), freeURL(t), freeURL(t)
	first := startProcess(t, t.TempDir(), "--name", "a", "--listen-client-urls", a, "--advertise-client-urls", a,
		"--listen-peer-urls", peerA, "--initial-advertise-peer-urls", peerA)
	expect("OK", a, "put", "k", "v")
	expect("added to cluster", a, "member", "add", "never", "--learner", "--peer-urls", freeURL(t)+","+freeURL(t)) // it is printed without a name

	second := exec.Command("witan", "--data-dir", t.TempDir(), "--listen-client-urls", b, "--advertise-client-urls", b, "--listen-peer-urls", peerB)
	second.Env = os.Environ()
	for line := range strings.Lines(expect("added to cluster", a, "member", "add", "b", "--learner", "--peer-urls", peerB)) {
		if strings.HasPrefix(line, "ETCD_") {
			second.Env = append(second.Env, strings.ReplaceAll(strings.TrimSpace(line), `"`, ""))
		}
	}
	launchCommand(t, second).await(t)
	idA, idB := idOf(t, b, "a"), idOf(t, b, "b")
	expect(idB+", started, b, "+peerB+", "+b+", true", b, "member", "list")
	expect("is healthy", b, "endpoint", "health")
	expect("k\nv\n", b, "get", "k")
	expect("bad leader transferee", a, "move-leader", idB)

	poll.Until(t, "b is promoted", func() bool { return strings.Contains(try(a, "member", "promote", idB), "promoted in cluster") })
	expect("Leadership transferred from "+idA+" to "+idB, a, "move-leader", idB)
	expect("removed from cluster", a, "member", "remove", idA)
	first.awaitLog(t, "permanently removed")
	expect("OK", b, "put", "k", "w")
	if _, body := get(t, b+"/version"); body != `{"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"}` {
		t.Errorf("/version: %s", body)
	}
}
