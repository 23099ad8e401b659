package buildinfo

import (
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
