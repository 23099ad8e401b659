package formats

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/buildinfo"
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile("../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestPageShowsTheList(t *testing.T) {
	table := "| of | format | first release | cluster version | what it has or adds |\n|---|---|---|---|---|\n"
	for _, f := range All {
		table += fmt.Sprintf("| %s | `%v` | %s | %d | %s |\n", f.Of, f.Version, f.Release, f.Cluster, f.Adds)
	}
	if !strings.Contains(read(t, "docs/internals/formats.md")+"\n", table+"\n") {
		t.Errorf("docs/internals/formats.md must have this table:\n%s", table)
	}
}

func TestListIsInOrder(t *testing.T) {
	var releases []string
	for line := range strings.Lines(read(t, "scripts/releases.txt")) {
		if f := strings.Fields(line); len(f) > 0 && f[0] != "#" {
			releases = append(releases, f[1])
		}
	}
	releases = append(releases, buildinfo.Version)
	previous, newest := All[0], map[string]string{}
	for _, f := range All {
		if slices.Index(releases, f.Release) < max(slices.Index(releases, previous.Release), 0) || f.Cluster < previous.Cluster || f.Cluster > Cluster {
			t.Errorf("%v follows %v", f, previous)
		}
		version := fmt.Sprintf("%20v", f.Version) // so that 10 sorts after 9
		if version <= newest[f.Of] {
			t.Errorf("%v follows the format %s", f, strings.TrimSpace(newest[f.Of]))
		}
		previous, newest[f.Of] = f, version
	}
}

func TestOldestRelease(t *testing.T) {
	if got := OldestRelease(ClusterInitial); got != "0.2.0" {
		t.Errorf("a member at version 1 can go back to %s", got)
	}
	if got := OldestRelease(ClusterContinuity); got != "0.5.0" {
		t.Errorf("a member at version 3 can go back to %s", got)
	}
}
