package repotest

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// With other flags, the binaries of the tests would compile every library a second time.
func TestBinariesAreBuiltWithTheFlagsOfTheMakefile(t *testing.T) {
	if want := "\nQUICK_GCFLAGS := '" + launch.QuickFlag + "' '" + launch.QuickStdFlag + "'\n"; !strings.Contains(read(t, "Makefile"), want) {
		t.Errorf("the Makefile lacks the line %q", want)
	}
}

func TestImageIsBuiltWithTheFlagsOfTheMakefile(t *testing.T) {
	for variable, flag := range map[string]string{"PROFILE": "-pgo", "TAGS": "-tags"} {
		value := regexp.MustCompile(`(?m)^` + variable + ` := (.*)`).FindStringSubmatch(read(t, "Makefile"))[1]
		if want := `"` + flag + "=" + value + `"`; !strings.Contains(read(t, "deployments/Dockerfile"), want) {
			t.Errorf("deployments/Dockerfile lacks %s", want)
		}
	}
}

func TestMakefileAndChangelogKnowTheVersion(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "env", "-u", "VERSION", "-u", "MAKEFLAGS", "make", "-s", "-C", "../../..", "version").Output()
	if err != nil || string(out) != buildinfo.Version+"\n" {
		t.Errorf("make version: %q, %v", out, err)
	}
	if !strings.Contains(read(t, "CHANGELOG.md"), "\n## "+buildinfo.Version+"\n") {
		t.Errorf("CHANGELOG.md has no section for %s", buildinfo.Version)
	}
	if want := "\nversion: " + buildinfo.Version + "\nappVersion: " + buildinfo.Version + "\n"; !strings.Contains(read(t, "deployments/helm/witan/Chart.yaml"), want) {
		t.Errorf("Chart.yaml lacks %q", want)
	}
	for file, format := range map[string]string{
		"openapi/python/pyproject.toml":  `version = "%s"`,
		"openapi/node/package.json":      `"version": "%s"`,
		"openapi/spring/pom.xml":         "<version>%s</version>",
		"openapi/spring/example/pom.xml": "<version>%s</version>",
		"openapi/java/pom.xml":           "<version>%s</version>",
	} {
		if want := fmt.Sprintf(format, buildinfo.Version); !strings.Contains(read(t, file), want) {
			t.Errorf("%s lacks %s", file, want)
		}
	}
}

func TestEachPackageOfTheProductIsTestedOnce(t *testing.T) {
	// This prints the packages that make test runs, and those that make test-whole runs in full.
	const list = `cd ../../..; unset MAKEFLAGS ARGS PKG
		eval "$(make -n test | sed -n 's/.* go test .*-vet=off/go list -find/p')"
		eval "$(make -n test-whole | sed -n 's/.* -whole "\(.*\)" .*/go list -find \1/p')"`
	out, err := exec.CommandContext(t.Context(), "bash", "-ec", list).Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range packages(t) {
		if n := strings.Count(string(out), p.ImportPath+"\n"); n != 1 && !matches(module+"scripts/...", p.ImportPath) {
			t.Errorf("make test and make test-whole list %s %d times; see PRODUCT in the Makefile", p.ImportPath, n)
		}
	}
}
