//go:build e2e && linux

package clienttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// lastRelease is the commit of 0.12.0.
const lastRelease = "321c98b8"

// The libraries work with the members of the last release.
func TestE2ECallsOnLastRelease(t *testing.T) {
	t.Parallel()
	source, err := exec.Command("../../release-source.sh", lastRelease).Output()
	must(t, err)
	witan := filepath.Join(t.TempDir(), "witan")
	build := exec.Command("go", "-C", strings.TrimSpace(string(source)), "build", "-buildvcs=false", "-pgo=off", launch.QuickFlag, launch.QuickStdFlag, "-o", witan, "./cmd/witan")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	s := newSite(t, procs.Config{Binary: witan})
	testCalls(t, s)
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		queue := "stopped-" + p.name
		p.do("push", args{"name": queue, "value": "job"}).ok()
		s.stopDuringGrant(t, p, front, args{"name": queue, "ttl": 600}, "stop", false).want(nil)
		s.wantJobs(t, queue, 1, 0)
		wantNoReports(t, p)
	})
	testFailover(t, s, func() { must(t, s.Members[0].Kill()) })
}

// The drivers of a release are programs that were written against it. They run unedited with today's libraries.
func TestE2EDriversOfLastRelease(t *testing.T) {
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
			"node": {
				"options", "fields", "jobs", "longTimes", "iterators", "signals", "suspension", "callbacks", "settings", "responses",
				"withLock", "parsers", "overlappingReads", "stoppedWorker", "idleConnections", "blockedLoop", "blockedConnection",
				"cancelledBeforeItsSocket", "closedBeforeItsUse",
			},
			"java": {"keys", "feeds", "leases", "jobs", "followers", "catalog", "versions", "exceptions", "parser", "builder", "engine"},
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
	script := `git -C "$TODAY" archive "$RELEASE" scripts/tests/clienttest/drivers | tar -x
		ln -s "$TODAY/openapi" openapi`
	if l.Name == "java" {
		// The driver must compile with today's classes. What runs is compiled with the release's, like a program whose
		// jar is replaced.
		script += `
			mkdir -p bin/java release
			ln -s "$TODAY/bin/java/classes" bin/java/classes
			git -C "$TODAY" archive "$RELEASE" openapi/java/src/main/java | tar -x -C release
			compile() { javac -J-XX:TieredStopAtLevel=1 --release 25 -encoding UTF-8 "$@" scripts/tests/clienttest/drivers/*.java; }
			compile -cp /usr/share/java/gson.jar:bin/java/classes -d recompiled
			compile -cp /usr/share/java/gson.jar -sourcepath release/openapi/java/src/main/java -implicit:none -d bin/java/driver`
	}
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "TODAY="+today, "RELEASE="+lastRelease)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return root
}
