//go:build e2e

package releasetest

import (
	"strings"
	"testing"
)

// The benchmark and the torture runs build the last release with its own Makefile, which includes files from the
// directories of the test programs. A dry run shows whether release-source.sh has kept them.
func TestE2ELastReleaseHasItsMakefiles(t *testing.T) {
	t.Parallel()
	source, _ := run(t, "../../release-source.sh", lastRelease(t).commit)
	commands, _ := run(t, "make", "-C", strings.TrimSpace(source), "--dry-run", "build")
	if !strings.Contains(commands, "go build") {
		t.Errorf("make build would compile nothing:\n%s", commands)
	}
}
