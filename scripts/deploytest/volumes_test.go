//go:build e2e && linux

package deploytest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

// Only a real container engine shows whether witan tells its anonymous volumes from the operator's.
func TestLongLifeCyclesInDocker(t *testing.T) {
	need(t, "Docker", "docker", "info")
	image := fmt.Sprint("witan-life-cycle-", os.Getpid())
	run(t, "sh", "-ec", `mkdir -p "$0/volume" "$0/rootfs/tmp"
		chmod 1777 "$0/rootfs/tmp"
		cp -RP deployments/links "$1" "$2" "$0"
		docker build --quiet --tag "$3" --file deployments/Dockerfile.prebuilt "$0"`,
		t.TempDir(), witantest.Binary(t, "witan"), witantest.Binary(t, "witanctl"), image)
	t.Cleanup(func() { _, _ = try("docker", "rmi", image) })
	inputs := lifeCycleInputs(t)
	for name, tc := range map[string]struct{ data, snapshot, command string }{
		"restore":                    {"/var/lib/etcd", "/pki", byRestore},
		"etcdutl":                    {"/var/lib/witan", "/pki", byEtcdutl},
		"etcdctl":                    {"/var/lib/etcd", "/pki", "etcdctl snapshot restore /pki/saved.db"},
		"a snapshot in etcd's place": {"/var/lib/witan", "/var/lib/etcd", "restore /var/lib/etcd/saved.db"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Cleanup(func() {
				_, _ = try("docker", "rm", "--force", "--volumes", image)
				_, _ = try("docker", "volume", "rm", image)
			})
			docker := []string{"docker", "run", "--pull", "never", "--network", "none", "--volume", image + ":" + tc.data}
			run(t, slices.Concat(docker, []string{"--rm", "--volume", inputs + ":" + tc.snapshot, image}, strings.Fields(tc.command))...)
			run(t, append(docker, "--detach", "--name", image, image)...)
			run(t, "docker", "exec", image, "witan", "health", "--wait", "1m")
			wantText(t, run(t, "docker", "exec", image, "witanctl", "v3", "get", "k"), "saved")
		})
	}
}
