//go:build e2e

package releasetest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// The tests in this file take the last release's scripts and their harness from git's history, and run them with this
// build's programs. So no later edit of a script or a helper can hide a break.

// becomeWitanctl is added to the harness of witanctl's scripts, whose test binary would play witanctl itself.
const becomeWitanctl = `package main
import ("os"; "strings"; "syscall")
func init() {
	if !strings.HasSuffix(os.Args[0], ".test") {
		panic(syscall.Exec(%q, os.Args, os.Environ()))
	}
}
`

// withoutScripts matches tests of that harness that run no script. They are slow, they test only the release's own code,
// or they need the name server that only the test binary has.
const withoutScripts = "^Test(Session|Smoke|E2ELoad.*|E2EDoctor.*|E2EHealth.*|CertificateName.*|EveryFlag.*|ChoiceOfAPI)$"

var failedLine = regexp.MustCompile(`FAIL: (testdata/\S+):(\d+): (.*)`)

func TestE2EReleasedScripts(t *testing.T) {
	t.Parallel()
	r, source := checkOutLastRelease(t)
	dir := filepath.Join(source, "cmd", "witanctl")
	alone := filepath.Join(t.TempDir(), "witanctl") // the scripts expect no witan beside it
	run(t, "cp", binaries.Binary(t, "witanctl"), alone)
	save(t, filepath.Join(dir, "become_test.go"), fmt.Sprintf(becomeWitanctl, alone))
	// A script must go on after an accepted difference.
	harness, err := os.ReadFile(filepath.Join(dir, "script_test.go"))
	must(t, err)
	before, after, found := strings.Cut(string(harness), "testscript.Params{")
	if !found {
		t.Fatal("script_test.go makes no testscript.Params")
	}
	save(t, filepath.Join(dir, "script_test.go"), before+"testscript.Params{ContinueOnError: true,"+after)

	unseen := slices.DeleteFunc(slices.Clone(differences), func(d difference) bool {
		return d.release != r.commit || filepath.Ext(d.file) != ".txtar"
	})
	if os.Getenv("WITANTEST_SCRIPTS") == "edited" {
		skipUnedited(t, dir, unseen)
	}
	useCurrentTarball(t, dir)
	allowSlowMachine(t, dir)
	upgradeTemplate(t, dir)

	ran := map[string]int{}
	for name, test := range goTest(t, dir, "-skip", withoutScripts) {
		ran[filepath.Base(name)+".txtar"]++
		failures := failedLine.FindAllStringSubmatch(test.output, -1)
		accepted := len(failures) > 0
		for _, f := range failures {
			i := slices.IndexFunc(unseen, func(d difference) bool {
				return d.file == f[1] && strconv.Itoa(d.line) == f[2] && strings.Contains(f[3], d.now)
			})
			if i < 0 {
				accepted = false
				t.Errorf("%s's %s:%s: %s", r.name, f[1], f[2], f[3])
			} else {
				unseen = slices.Delete(unseen, i, i+1)
			}
		}
		if !accepted {
			test.expectPass(t, name)
		}
	}
	for _, d := range unseen {
		t.Errorf("%s:%d no longer fails with %q; delete its row", d.file, d.line, d.now)
	}
	for _, script := range scriptsIn(t, dir) {
		name := filepath.Base(script)
		if ran[name]--; ran[name] < 0 && os.Getenv("CI") != "" {
			t.Errorf("a script named %s did not run", name)
		}
	}
}

// scriptsIn returns the paths of witanctl's scripts, relative to its directory.
func scriptsIn(t *testing.T, dir string) (scripts []string) {
	t.Helper()
	must(t, fs.WalkDir(os.DirFS(dir), "testdata", func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".txtar" {
			scripts = append(scripts, path)
		}
		return err
	}))
	return scripts
}

// selfContained matches the scripts whose results their harness does not check further, so that they can be skipped.
var selfContained = regexp.MustCompile(`^testdata/(script|v3|v3trees)/`)

// skipUnedited makes each self-contained script of the release skip itself if this build has the same one, which its own
// tests run. A script with a known difference always runs.
func skipUnedited(t *testing.T, dir string, known []difference) {
	t.Helper()
	const current = "../../../cmd/witanctl"
	kept := scriptsIn(t, current)
	for _, script := range scriptsIn(t, dir) {
		differs := slices.ContainsFunc(known, func(d difference) bool { return d.file == script })
		if differs || !selfContained.MatchString(script) || !slices.Contains(kept, script) {
			continue
		}
		released, err := os.ReadFile(filepath.Join(dir, script))
		must(t, err)
		today, err := os.ReadFile(filepath.Join(current, script))
		must(t, err)
		if bytes.Equal(released, today) {
			save(t, filepath.Join(dir, script), "skip 'this build has the same script'\n")
		}
	}
}

// useCurrentTarball makes the release's test of the tarball compile this build's programs instead of its own.
func useCurrentTarball(t *testing.T, dir string) {
	t.Helper()
	root, err := filepath.Abs("../../..")
	must(t, err)
	file := filepath.Join(dir, "tarball_e2e_test.go")
	harness, err := os.ReadFile(file)
	must(t, err)
	before, after, found := strings.Cut(string(harness), `cmd.Dir = "../.."`)
	if !found {
		t.Fatal("tarball_e2e_test.go does not compile in ../..")
	}
	save(t, file, before+"cmd.Dir = "+strconv.Quote(root)+after)
}

// allowSlowMachine edits a read of 0.12.0's that follows the loss of a quorum. On a slow machine it comes more than
// 15 s later, and is rightly refused. Today's copy of the script has the same edit.
func allowSlowMachine(t *testing.T, dir string) {
	t.Helper()
	file := filepath.Join(dir, "testdata", "cluster", "failure.txtar")
	script, err := os.ReadFile(file)
	must(t, err)
	before, after, found := strings.Cut(string(script), "exits 4 witanctl get /missing\n")
	if !found {
		t.Fatal("failure.txtar no longer needs this edit; delete allowSlowMachine")
	}
	save(t, file, before+"exits 4 witanctl get --stale /missing\n"+after)
}

// upgradeTemplate takes the changelog's step for a template of 0.12.0's that relies on an empty result outside its
// prefix and keys. As differences, the script's five waits for that template would each take a minute to fail.
func upgradeTemplate(t *testing.T, dir string) {
	t.Helper()
	file := filepath.Join(dir, "testdata", "v3trees", "services.txtar")
	script, err := os.ReadFile(file)
	must(t, err)
	upgraded := strings.NewReplacer(
		"--prefix /services --keys both", "--keys /services/both",
		`{{range service "/both"}}{{.API}} {{.HostPort}} {{.Weight}};{{end}}`, "",
	).Replace(string(script))
	if upgraded == string(script) {
		t.Fatal("services.txtar no longer needs this edit; delete upgradeTemplate")
	}
	save(t, file, upgraded)
}

func TestE2EReleasedExamples(t *testing.T) {
	t.Parallel()
	_, source := checkOutLastRelease(t)
	for name, test := range goTest(t, filepath.Join(source, "scripts", "examples"), "-run", "^TestE2EExamples$") {
		test.expectPass(t, name)
	}
}

// checkOutLastRelease returns a directory with all files of that release.
func checkOutLastRelease(t *testing.T) (r release, dir string) {
	t.Helper()
	r, dir = lastRelease(t), t.TempDir()
	run(t, "bash", "-o", "pipefail", "-c", `git -C ../../.. archive "$1" | tar -x -C "$2"`, "bash", r.commit, dir)
	return r, dir
}

// outcome is the result of one of a release's tests.
type outcome struct {
	action string // the last of go test -json: pass, fail or skip, unless the test never ended
	output string
}

func (o outcome) expectPass(t *testing.T, name string) {
	t.Helper()
	switch o.action {
	case "pass":
		t.Log(name, "passes")
	case "skip":
		t.Log(o.output)
	default:
		t.Errorf("%s:\n%s", name, o.output)
	}
}

// goTest runs the tests in dir with this build's programs, and returns them by name. A test that has failed with one
// of its subtests is left out.
func goTest(t *testing.T, dir string, args ...string) map[string]outcome {
	t.Helper()
	binaries.Binary(t, "witanctl") // it is built beside witan
	// On a slow machine, the scripts need more than the default of ten minutes. make e2e allows this package twenty.
	command := []string{"test", "-json", "-tags", "e2e", "-vet=off", "-parallel", "4", "-timeout", "18m"}
	cmd := exec.CommandContext(t.Context(), "go", append(command, args...)...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "WITANTEST_BIN="+filepath.Dir(binaries.Binary(t, "witan")))
	out, err := cmd.CombinedOutput()
	tests, failed := map[string]outcome{}, []string(nil)
	for line := range strings.Lines(string(out)) {
		var event struct{ Action, Test, Output string }
		if json.Unmarshal([]byte(line), &event) != nil || event.Test == "" {
			continue
		}
		test := tests[event.Test]
		if test.output += event.Output; event.Action != "output" {
			test.action = event.Action
		}
		if tests[event.Test] = test; event.Action == "fail" {
			failed = append(failed, event.Test)
		}
	}
	if len(tests) == 0 || err != nil && len(failed) == 0 {
		t.Fatalf("go test in %s: %v\n%s", dir, err, out)
	}
	for _, name := range failed {
		delete(tests, filepath.Dir(name))
	}
	return tests
}
