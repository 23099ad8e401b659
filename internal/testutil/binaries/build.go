package binaries

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/launch"
)

// builds maps the name of a command to a function that builds it once.
var builds sync.Map

// Binary returns the path of cmd/NAME, built into bin/test once per process.
// If $WITANTEST_BIN is a directory that has NAME, that file is used instead.
func Binary(t testing.TB, name string) string {
	t.Helper()
	launch.SkipIfShort(t)
	if dir := os.Getenv("WITANTEST_BIN"); dir != "" {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return path
		}
	}
	once, _ := builds.LoadOrStore(name, sync.OnceValues(func() (string, error) { return build(name) }))
	path, err := once.(func() (string, error))()
	if err != nil {
		t.Fatalf("build %s: %v", name, err)
	}
	return path
}

func build(name string) (string, error) {
	pkg := "github.com/witan-kv/witan/cmd/" + name
	out, err := goCommand("list", "-deps", "-f", "{{if and .Module .Module.Main}}{{.Dir}}{{end}}", pkg)
	if err != nil {
		return "", err
	}
	// go test caches a result until something changes that the test has opened.
	sources := strings.Split(out, "\n")
	for _, dir := range sources {
		_, _ = os.ReadDir(dir)
	}
	bin := filepath.Join(sources[len(sources)-1], "..", "..", "bin", "test")
	if err := os.MkdirAll(bin, 0o750); err != nil {
		return "", err
	}
	// The tests of several packages run at once: one links, the others find it done.
	lock, err := lockDir(bin)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	path := filepath.Join(bin, name)
	if runtime.GOOS == "windows" {
		path += ".exe"
	}
	_, err = goCommand("build", "-buildvcs=false", "-pgo=off", launch.QuickFlag, launch.QuickStdFlag, "-ldflags=-w", "-o", path, pkg)
	return path, err
}

func goCommand(args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command("go", args...) //nolint:gosec // the arguments come from tests
	cmd.Stderr, cmd.Env = &stderr, append(os.Environ(), "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, stderr.String())
	}
	return strings.TrimSpace(string(out)), nil
}

// Chromium is [Program] for the browser. $WITANTEST_CHROMIUM can name another build of it.
func Chromium(t testing.TB) string {
	t.Helper()
	return Program(t, cmp.Or(os.Getenv("WITANTEST_CHROMIUM"), "chromium"))
}

// Program returns the path of an installed program. If it is missing the test
// is skipped, or fails if $CI is set.
func Program(t testing.TB, name string) string {
	t.Helper()
	for _, candidate := range []string{name, "/usr/sbin/" + name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	if os.Getenv("CI") != "" {
		t.Fatalf("%s is missing; .ci/run must install or build it", name)
	}
	t.Skipf("SKIPPED: %s is not installed", name)
	return ""
}
