//go:build e2e && linux

package clienttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// The commit of 0.10.0, the first release with the libraries.
const release010 = "da062e90"

// The drivers of a release are programs that were written against it. They run unedited with today's libraries.
func TestE2EDriversOfRelease010(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLibrary(t, func(t *testing.T, l drivers.Language) {
		t.Parallel()
		root := treeWithOldDrivers(t, l)
		open := func(t *testing.T, endpoint string) *program {
			p := startProgramIn(t, root, l)
			p.do("open", args{"endpoints": []string{endpoint}}).ok()
			return p
		}
		front := newProxy(t, s.last().Client)
		testAllCalls(t, s, open(t, front.URL), front)

		// The checks of one language use the names that the shared commands leave out.
		own := newSite(t, procs.Config{Members: 1})
		check := args{"endpoint": own.last().Client, "endpoints": own.urls(), "directory": t.TempDir()}
		for _, name := range map[string][]string{
			"node": {"options", "fields", "jobs", "longTimes", "iterators", "signals", "suspension", "callbacks", "settings", "responses"},
			"java": {"keys", "feeds", "leases", "jobs", "followers", "builder"},
		}[l.Name] {
			t.Run(name, func(t *testing.T) {
				open(t, own.last().Client).do("check", merged(check, args{"name": name})).ok()
			})
		}
		if l.Name == "python" {
			p := open(t, own.last().Client)
			p.do("push", args{"name": "mail", "value": "job"}).ok()
			p.do("misuse", args{"name": "mail"}).want([]string{"LeaseLostError", "TypeError", "WaitTimeoutError", "TypeError"})
		}
	})
}

// treeWithOldDrivers returns a directory with the drivers of the release and the libraries of today.
func treeWithOldDrivers(t *testing.T, l drivers.Language) string {
	t.Helper()
	today, err := filepath.Abs(repository)
	must(t, err)
	root := t.TempDir()
	script := `git -C "$TODAY" archive "$RELEASE" scripts/clienttest/drivers | tar -x
		ln -s "$TODAY/openapi" openapi`
	if l.Name == "java" {
		// The driver must compile with today's classes. What runs is compiled with the release's, like a program whose
		// jar is replaced.
		script += `
			mkdir -p bin/java release
			ln -s "$TODAY/bin/java/classes" bin/java/classes
			git -C "$TODAY" archive "$RELEASE" openapi/java/src/main/java | tar -x -C release
			compile() { javac -J-XX:TieredStopAtLevel=1 --release 17 -encoding UTF-8 "$@" scripts/clienttest/drivers/*.java; }
			compile -cp /usr/share/java/gson.jar:bin/java/classes -d recompiled
			compile -cp /usr/share/java/gson.jar -sourcepath release/openapi/java/src/main/java -implicit:none -d bin/java/driver`
	}
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "TODAY="+today, "RELEASE="+release010)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return root
}
