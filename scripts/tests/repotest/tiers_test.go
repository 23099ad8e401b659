package repotest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// partsIn returns a directory that has this Makefile, and the path of parts.sh.
func partsIn(t *testing.T, makefile string) (dir, script string) {
	t.Helper()
	dir = t.TempDir()
	script, err := filepath.Abs("../../parts.sh")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "Makefile"), []byte(makefile), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir, script
}

func TestPartsAreSummedUp(t *testing.T) {
	dir, script := partsIn(t, "good:\n\t@true\nbad:\n\t@false\nunable:\n\t@echo 'x_test.go:1: SKIPPED: it needs root'\n")
	for _, c := range []struct {
		ci, first, line string
		fails           bool
	}{
		{"", "bad", `bad +failed +\d+:\d\d`, true},
		{"", "unknown", `unknown +failed +\d+:\d\d`, true},
		{"", "unable", `unable +skipped +\d+:\d\d  it needs root`, false},
		{"true", "unable", `unable +failed +\d+:\d\d  it needs root`, true},
	} {
		cmd := exec.CommandContext(t.Context(), script, c.first, "good")
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "CI=" + c.ci}
		out, err := cmd.CombinedOutput()
		if (err != nil) != c.fails || !regexp.MustCompile(`\n\n`+c.line+`\ngood +passed +\d+:\d\d\n$`).Match(out) {
			t.Errorf("CI=%s parts.sh %s good: %v\n%s", c.ci, c.first, err, out)
		}
	}
}

func TestPartsKeepTheCauseOfAFailure(t *testing.T) {
	dir, script := partsIn(t, "good:\n\t@echo fine\nbad:\n\t@echo early cause; echo '--- FAIL: TestX'; seq 500; echo late cause; false\n")
	cmd := exec.CommandContext(t.Context(), script, "bad", "good")
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "PARTS_FAILURES=failures"}
	if err := cmd.Run(); err == nil {
		t.Fatal("a failed target passed")
	}
	kept, err := os.ReadFile(filepath.Join(dir, "failures"))
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`(?s)^== bad failed\nearly cause\n.{0,200}\nlate cause\nmake: [^\n]*\n$`).Match(kept) {
		t.Errorf("the excerpt is:\n%s", kept)
	}
}

// The Makefile, the script and the workflow each list the stages, so a new one could be left out of CI.
func TestCIRunsEveryStage(t *testing.T) {
	names := regexp.MustCompile(`[\w-]+`)
	listed := func(file, pattern string) (stages []string) {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(read(t, file), -1) {
			stages = append(stages, names.FindAllString(match[1], -1)...)
		}
		slices.Sort(stages)
		return stages
	}
	want := append(listed("scripts/tests.mk", `(?m)^check: ([^#]*)`), "test")
	slices.Sort(want)
	inScript := listed(".ci/run", `(?m)^(?:scripts/parts.sh|(?:nice -n 19 )?make) ([\w -]+)`)
	inScript = slices.DeleteFunc(inScript, func(stage string) bool { return stage == "compile" })
	for file, got := range map[string][]string{".ci/run": inScript, "ci.yml": listed(".github/workflows/ci.yml", `stage: \[(.*)\]`)} {
		if !slices.Equal(got, want) {
			t.Errorf("%s runs %s; want %s", file, strings.Join(got, " "), strings.Join(want, " "))
		}
	}
}
