package buildinfo

import (
	"runtime/debug"
	"testing"
)

func TestComplete(t *testing.T) {
	const pseudo = "v0.0.0-20260102030405-0123456789ab"
	for _, c := range []struct{ name, module, revision, version, commit, want string }{
		{"go install of a tag", "v1.2.0", "", noVersion, noCommit, "v1.2.0 unknown"},
		{"go install of a commit", pseudo, "", noVersion, noCommit, pseudo + " 0123456"},
		{"in a checkout", "v1.2.0+dirty", "fedcba9876543210", noVersion, noCommit, "v1.2.0+dirty fedcba9"},
		{"without git", "(devel)", "", noVersion, noCommit, "unreleased unknown"},
		{"make", pseudo, "0123456789abcdef", "v2", "abc", "v2 abc"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: c.module}}
		if c.revision != "" {
			info.Settings = []debug.BuildSetting{{Key: "vcs.revision", Value: c.revision}}
		}
		if version, commit := complete(info, c.version, c.commit); version+" "+commit != c.want {
			t.Errorf("%s: %s %s, want %s", c.name, version, commit, c.want)
		}
	}
}
