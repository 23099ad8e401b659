package controlplane

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

var manifestFlag = regexp.MustCompile(`(?m)^ +- (--\S+)$`)

// TestKubeadmFlags checks that the members of all these tests have the flags that kubeadm generates for etcd.
func TestKubeadmFlags(t *testing.T) {
	needKubernetes(t)
	kubeadm, dir := kubeProgram(t, "kubeadm"), t.TempDir()
	version, err := exec.Command(kubeadm, "version", "--output=short").Output()
	check(t, err)
	// Without the version, the address and the socket, kubeadm would search for them. It connects to none of them.
	config := writeTemp(t, fmt.Sprintf(`
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {name: m0, criSocket: "unix://%[1]s/none.sock"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
certificatesDir: %[1]s/pki
kubernetesVersion: %[2]s`, dir, version))
	t.Setenv("KUBEADM_INIT_DRYRUN_DIR", dir)
	run(t, kubeadm, "init", "phase", "etcd", "local", "--dry-run", "--config", config)
	manifest, err := os.ReadFile(filepath.Join(dir, "etcd.yaml"))
	check(t, err)
	var generated []string
	for _, match := range manifestFlag.FindAllStringSubmatch(string(manifest), -1) {
		generated = append(generated, match[1])
	}

	c := startCluster(t, servers.Binary())
	check(t, compare("the first member", flagValues(c.kubeadmFlags(c.Members[0])), flagValues(generated)))
}

// flagValues returns the values of flags by name. Paths and URLs differ between machines, so they are masked.
func flagValues(flags []string) map[string]string {
	values := map[string]string{}
	for _, f := range flags {
		name, value, _ := strings.Cut(f, "=")
		if before, _, isLocation := strings.Cut(value, "/"); isLocation {
			value = before + "/…"
		}
		values[name] = value
	}
	return values
}
