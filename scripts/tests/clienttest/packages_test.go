//go:build e2e && linux

package clienttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

var firstExample = regexp.MustCompile("(?s)```(?:python|js|java)\n(.*?)```")

// The targets that build a package use fixed directories below bin.
var packaging sync.Mutex

// installCommand builds the package of a library, and returns the command that runs a script of install in an empty
// directory. The script finds the package in $PACKAGES, and the interpreter or the JVM to test in $RUNTIME.
func installCommand(t *testing.T, l drivers.Language, script string) *exec.Cmd {
	t.Helper()
	root, err := filepath.Abs(repository)
	must(t, err)
	packages := t.TempDir()
	packaging.Lock()
	defer packaging.Unlock()
	if out, err := exec.Command("make", "-C", root, "package-"+l.Library, "PACKAGES="+packages).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	install := exec.Command(filepath.Join(root, "scripts/tests/clienttest/install", script))
	install.Dir = t.TempDir()
	install.Env = append(os.Environ(), "REPOSITORY="+root, "PACKAGES="+packages, "RUNTIME="+l.Runtime)
	return install
}

// Each package is installed outside the repository, and runs the first example of its page. install/LANGUAGE.sh runs
// in an empty directory with that example in the file "example", and prints the example's output.
func TestE2EPackages(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLibrary(t, func(t *testing.T, l drivers.Language) {
		page, err := os.ReadFile(filepath.Join(repository, "docs", l.Name+".md"))
		must(t, err)
		var stderr strings.Builder
		install := installCommand(t, l, l.Name+".sh")
		install.Env = append(install.Env, "WITANCTL_ENDPOINTS="+s.last().Client)
		install.Stderr = &stderr
		must(t, os.WriteFile(filepath.Join(install.Dir, "example"), firstExample.FindSubmatch(page)[1], 0o600))
		out, err := install.Output()
		if want := "blue\nfalse\n10.0.0.5:8080\nhello\n"; err != nil || strings.ToLower(string(out)) != want {
			t.Errorf("got %q, want %q: %v\n%s", out, want, err, &stderr)
		}
	})
}
