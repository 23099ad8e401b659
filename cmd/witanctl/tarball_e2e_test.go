//go:build e2e

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// TestE2EEtcdTarball takes a cluster through its life with nothing on PATH but the programs of the tarball witan-etcd.
// To test a tarball from make release, set WITANTEST_TARBALL to its unpacked folder.
func TestE2EEtcdTarball(t *testing.T) {
	dir := os.Getenv("WITANTEST_TARBALL")
	if dir == "" {
		dir = buildEtcdTarball(t)
	}
	ca := tlstest.NewCA(t)
	cert := ca.Issue("member")
	vars := []string{"PATH=" + dir, "CA=" + ca.File, "CERT=" + cert.File, "KEY=" + cert.KeyFile}
	for n := 1; n <= 3; n++ {
		vars = append(vars, fmt.Sprintf("URL%d=https://%s", n, binaries.FreeAddr(t)), fmt.Sprintf("PEER%d=https://%s", n, binaries.FreeAddr(t)))
	}
	params := scriptParams()
	params.Files = []string{"testdata/cluster/tarball.txtar"}
	params.Setup = func(env *testscript.Env) error {
		env.Vars = append(env.Vars, vars...)
		return nil
	}
	testscript.Run(t, params)
}

// buildEtcdTarball builds the programs that GoReleaser's configuration lists, with their linker flags.
func buildEtcdTarball(t *testing.T) (dir string) {
	var config struct {
		Builds []struct {
			ID, Binary, Main string
			Ldflags          []string
		}
		Archives []struct {
			ID  string
			IDs []string
		}
	}
	text, err := os.ReadFile("../../deployments/goreleaser.yml")
	if err == nil {
		err = yaml.Unmarshal(text, &config)
	}
	if err != nil {
		t.Fatal(err)
	}
	contents := map[string][]string{}
	for _, archive := range config.Archives {
		contents[archive.ID] = archive.IDs
	}
	dir = t.TempDir()
	templates := strings.NewReplacer("{{ .Version }}", version, "{{ .Env.COMMIT }}", "test")
	for _, build := range config.Builds {
		if !slices.Contains(contents["witan-etcd"], build.ID) {
			continue
		}
		cmd := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-pgo=off", launch.QuickFlag, launch.QuickStdFlag,
			"-ldflags", templates.Replace(strings.Join(build.Ldflags, " ")), "-o", filepath.Join(dir, build.Binary), build.Main)
		cmd.Dir = "../.."
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("build %s: %v\n%s", build.ID, err, out)
		}
	}
	return dir
}
