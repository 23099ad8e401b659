package buildinfo

import (
	"os"
	"regexp"
	"runtime/debug"
	"testing"
)

func TestCommit(t *testing.T) {
	for _, c := range []struct{ name, module, revision, want string }{
		{"go install of a tag", "v1.2.0", "", NoCommit},
		{"go install of a commit", "v0.0.0-20260102030405-0123456789ab", "", "0123456"},
		{"in a checkout", "v1.2.0+dirty", "fedcba9876543210", "fedcba9"},
		{"without git", "(devel)", "", NoCommit},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: c.module}}
		if c.revision != "" {
			info.Settings = []debug.BuildSetting{{Key: "vcs.revision", Value: c.revision}}
		}
		if got := recordedCommit(info); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
	if got := Commit("abc"); got != "abc" {
		t.Errorf("the linker's commit became %s", got)
	}
}

func TestReleaseName(t *testing.T) {
	want := map[string]string{"48faa22c": "0.3.0", "v0.0.0-SNAPSHOT-e413b1c": "0.2.0", "v0.0.0-20261229140129-79228f900000": "0.4.0"}
	for _, unchanged := range []string{"", Version, "unreleased", "0123456", "79228f90-dirty"} {
		want[unchanged] = unchanged
	}
	table, err := os.ReadFile("../../scripts/releases.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range regexp.MustCompile(`(?m)^(\w+) +(\S+)`).FindAllStringSubmatch(string(table), -1)[:len(earlyReleases)] {
		want[row[1]] = row[2]
	}
	for reported, name := range want {
		if got := ReleaseName(reported); got != name {
			t.Errorf("ReleaseName(%q) = %q, want %q", reported, got, name)
		}
	}
}
