//go:build e2e && linux

package deploytest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestLongPrebuiltImageWithoutOptionalInputs(t *testing.T) {
	need(t, "Docker", "docker", "info")
	dir := t.TempDir()
	image := fmt.Sprint("witan-minimal-", os.Getpid())
	run(t, "mkdir", dir+"/volume")
	run(t, "touch", dir+"/witan", dir+"/witanctl")
	// The cache can hide the legacy builder's failure.
	run(t, "env", "DOCKER_BUILDKIT=0", "docker", "build", "--no-cache", "--force-rm", "--tag", image, "--file", "deployments/Dockerfile.prebuilt", dir)
	run(t, "docker", "rmi", image)
}

// importGoImage makes an image that stands in for golang:VERSION where no registry is in reach. It
// has this machine's Go, install and CA certificates, the modules that the binaries need, and their entries of the build cache.
func importGoImage(t *testing.T, name string) {
	goEnv := func(name string) string { return run(t, "go", "env", name) }
	goroot, modules, cache := goEnv("GOROOT"), goEnv("GOMODCACHE"), goEnv("GOCACHE")
	files := []string{goroot + "/VERSION", goroot + "/go.env", goroot + "/bin/go", goroot + "/lib", goroot + "/pkg", goroot + "/src"}
	dockerfile, err := os.ReadFile(repository + "/deployments/Dockerfile")
	must(t, err)
	flags := regexp.MustCompile(`-(trimpath|pgo|tags)[^"]*`).FindAllString(string(dockerfile), -1)
	list := func(format string) []string {
		command := []string{"env", "CGO_ENABLED=0", "go", "list", "-deps", "-export", "-f", format}
		return strings.Fields(run(t, slices.Concat(command, flags, []string{"./cmd/witan", "./cmd/witanctl"})...))
	}
	files = append(files, list("{{with .Module}}{{if not .Main}}{{.Dir}}{{end}}{{end}}")...)
	files = append(files, cacheEntries(t, cache, list("{{.Export}}"))...)
	files = append(files, modules+"/cache/download")
	slices.Sort(files)
	files = slices.Compact(files)

	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/files", []byte(strings.Join(files, "\n")), 0o600))
	run(t, "install", "-d", "-m", "1777", dir+"/tmp")
	run(t, "sh", "-c", `mkdir "$0/tools" && cp -L --parents -t "$0/tools" /etc/ssl/certs/ca-certificates.crt /usr/bin/install $(ldd /usr/bin/install | grep -o '/[^ ]*')`, dir)
	t.Cleanup(func() { run(t, "docker", "rmi", "--force", name) })
	run(t, "bash", "-o", "pipefail", "-c", `tar -c --exclude=testdata --exclude='*_test.go' --exclude='*.zip' --exclude=sumdb -T "$0/files" -C "$0" tmp -C "$0/tools" . |
		docker import "${@:2}" - "$1"`, dir, name,
		"--change", "ENV PATH="+goroot+"/bin:/usr/bin GOMODCACHE="+modules+" GOCACHE="+cache,
		"--change", "LABEL witan.builder="+name,
		"--change", `ENV GOFLAGS="`+goEnv("GOFLAGS")+`"`)
}

// cacheEntries returns compiled packages in Go's build cache, and the index files that point to them.
// An index file is the line "v1 ACTION OUTPUT SIZE TIME". Whatever is missed is compiled again.
func cacheEntries(t *testing.T, cache string, compiled []string) []string {
	wanted := map[string]bool{}
	for _, file := range compiled {
		wanted[filepath.Base(file)] = true
	}
	indexes, err := filepath.Glob(cache + "/*/*-a")
	must(t, err)
	for _, index := range indexes {
		text, _ := os.ReadFile(index) // the go command may have removed it
		if fields := strings.Fields(string(text)); len(fields) > 2 && wanted[fields[2]+"-d"] {
			compiled = append(compiled, index)
		}
	}
	return compiled
}
