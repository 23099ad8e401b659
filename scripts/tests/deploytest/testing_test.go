//go:build e2e && linux

package deploytest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// saveExample writes the code of a section of docs/testing.md to a file in a new directory.
func saveExample(t *testing.T, heading, name string) (dir string) {
	dir = t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, name), []byte(codeBlocks(t, "testing.md", heading)[0]), 0o600))
	return dir
}

func TestE2ETestingInGo(t *testing.T) {
	t.Parallel()
	const module = "github.com/witan-kv/witan"
	dir := saveExample(t, "Go", "shop_test.go")
	checkout, err := filepath.Abs(repository)
	must(t, err)
	run(t, "cp", "go.sum", dir) // spares the requests for checksums
	run(t, "go", "-C", dir, "mod", "init", "example.com/shop")
	run(t, "go", "-C", dir, "mod", "edit", "-require="+module+"@v0.0.0", "-replace="+module+"="+checkout)
	wantText(t, run(t, "go", "-C", dir, "test", "-mod=mod", "-vet=off", launch.QuickFlag, launch.QuickStdFlag, "-short", "-v"), "--- PASS: TestPort")
}

func TestE2ETestingInPytest(t *testing.T) {
	t.Parallel()
	need(t, "pytest", "/usr/bin/python3", "-c", "import pytest")
	dir := saveExample(t, "pytest", "test_shop.py")
	path := "PATH=" + filepath.Dir(binaries.Binary(t, "witan"))
	wantText(t, run(t, "env", path, "/usr/bin/python3", "-m", "pytest", "--basetemp", dir+"/tmp", dir), "1 passed")
}

func TestE2ETestingInContainer(t *testing.T) {
	t.Parallel()
	needPrivilege(t, "Docker", "docker", "info")
	dir, image := t.TempDir(), fmt.Sprint("witan-testing-", os.Getpid())
	run(t, "mkdir", "-p", dir+"/volume", dir+"/rootfs/tmp")
	run(t, "cp", "-RP", binaries.Binary(t, "witan"), binaries.Binary(t, "witanctl"), "deployments/links", dir)
	run(t, "docker", "build", "--force-rm", "--label", image, "--tag", image, "--file", "deployments/Dockerfile.prebuilt", dir)
	t.Cleanup(func() {
		run(t, "sh", "-c", `docker ps -aq --filter label="$0" | xargs -r docker rm -fv; docker rmi "$0"`, image)
	})
	for _, command := range []string{"etcd", "/usr/local/bin/etcd --data-dir /etcd-data"} {
		script := strings.Replace(codeBlocks(t, "testing.md", "A container")[0], "witan etcd", image+" "+command, 1)
		wantText(t, run(t, "sh", "-ec", script), `"value":"80"`)
	}
	// The commands of docs/troubleshooting.md move data from the image's own volume to the operator's.
	move := strings.ReplaceAll(codeBlocks(t, "troubleshooting.md", "Data in an unexpected directory")[0], " kv", " "+image)
	wantText(t, run(t, "sh", "-ec", `cd "$1"
		trap 'docker rm -fv "$0"; docker volume rm "$0"' EXIT
		start() { docker run -d --name "$0" --network none -v "$0:/etcd-data" "$@"; docker exec "$0" witan health --wait 1m; }
		start -e WITAN_IN_CONTAINER=false "$0" # ignores the unused volume, as earlier releases did
		docker exec "$0" witanctl set /k moved >/dev/null
		`+move+`
		docker rm -v "$0"
		start "$0" --data-dir /etcd-data
		docker exec "$0" witanctl get /k`, image, t.TempDir()), "\nmoved")
	for command, want := range map[string]string{"etcdctl --version": "API version", "etcdutl version": "etcdutl version", "--version": "Witan Version"} {
		wantText(t, run(t, "sh", "-c", "docker run --rm --network none "+image+" "+command), want)
	}
}
