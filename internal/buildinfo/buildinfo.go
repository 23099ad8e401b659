// Package buildinfo holds witan's version, and finds the commit that a program was built from.
package buildinfo

import (
	"regexp"
	"runtime/debug"
)

// Version is the release that this source is, or leads to. The Makefile reads it from this line.
const Version = "0.13.0"

// NoCommit is the commit of a program that was built without git.
const NoCommit = "unknown"

const shortCommit = 7

// pseudoVersion matches the end of the version that Go gives a commit without a tag.
var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{12})(\+.*)?$`)

// Commit returns the commit of this program: the one that the linker has set, or else
// the one that go install and go build record.
func Commit(linked string) string {
	info, ok := debug.ReadBuildInfo()
	if !ok || linked != NoCommit {
		return linked
	}
	return recordedCommit(info)
}

func recordedCommit(info *debug.BuildInfo) string {
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" {
			return shorten(setting.Value)
		}
	}
	if match := pseudoVersion.FindStringSubmatch(info.Main.Version); match != nil {
		return shorten(match[1])
	}
	return NoCommit
}

func shorten(commit string) string { return commit[:min(len(commit), shortCommit)] }
