// Package buildinfo finds the version of a program that was not built by the Makefile.
package buildinfo

import (
	"regexp"
	"runtime/debug"
)

// What a program calls itself if nothing says more.
const (
	noVersion = "unreleased"
	noCommit  = "unknown"
)

const shortCommit = 7

// pseudoVersion matches the end of the version that Go gives a commit without a tag.
var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{12})(\+.*)?$`)

// Complete returns the version and the commit of this program. Its arguments are
// what the linker has set, or "unreleased" and "unknown"; for those it takes what
// go install and go build record.
func Complete(version, commit string) (string, string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return version, commit
	}
	return complete(info, version, commit)
}

func complete(info *debug.BuildInfo, version, commit string) (string, string) {
	revision := ""
	if match := pseudoVersion.FindStringSubmatch(info.Main.Version); match != nil {
		revision = match[1]
	}
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" {
			revision = setting.Value
		}
	}
	if commit == noCommit && revision != "" {
		commit = revision[:min(len(revision), shortCommit)]
	}
	if version == noVersion && info.Main.Version != "" && info.Main.Version != "(devel)" {
		version = info.Main.Version
	}
	return version, commit
}
