//go:build e2e && linux

package deploytest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// buildImage returns the name of a new image with this build's programs.
func buildImage(t *testing.T) string {
	need(t, "Docker", "docker", "info")
	image := fmt.Sprint("witan-life-cycle-", os.Getpid())
	run(t, "sh", "-ec", `mkdir -p "$0/volume" "$0/rootfs/tmp"
		chmod 1777 "$0/rootfs/tmp"
		cp -RP deployments/links deployments/rootfs "$1" "$2" "$0"
		docker build --quiet --tag "$3" --file deployments/Dockerfile.prebuilt "$0"`,
		t.TempDir(), binaries.Binary(t, "witan"), binaries.Binary(t, "witanctl"), image)
	t.Cleanup(func() { _, _ = try("docker", "rmi", image) })
	return image
}

// A user has group 0 unless one is given, because a volume's permissions may rely on that.
func TestLongUsersInDocker(t *testing.T) {
	image := buildImage(t)
	for user, want := range map[string]string{
		"": "65532:65532", "65532": "65532:0", "65534": "65534:0",
		"root": "0:0", "root:root": "0:0", "nobody": "65534:0", "nobody:nogroup": "65534:65534",
	} {
		dir := t.TempDir()
		must(t, os.Chmod(dir, 0o777))
		run(t, "docker", "run", "--pull", "never", "--rm", "--network", "none", "--user", user, "--volume", dir+":/out", "--workdir", "/out",
			image, "init", "--key-only", "--address", "127.0.0.1")
		if got := run(t, "stat", "--format", "%u:%g", dir+"/cluster.key"); got != want {
			t.Errorf("--user %q runs as %s, want %s", user, got, want)
		}
	}
}

// Only a real container engine shows whether witan tells its anonymous volumes from the operator's.
func TestLongLifeCyclesInDocker(t *testing.T) {
	image := buildImage(t)
	inputs := lifeCycleInputs(t)
	for name, tc := range map[string]struct{ data, snapshot, command string }{
		"restore":                    {"/var/lib/etcd", "/pki", byRestore},
		"Bitnami":                    {"/bitnami/etcd", "/pki", byRestore},
		"Bitnami's data":             {"/bitnami/etcd/data", "/pki", byEtcdutl},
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
