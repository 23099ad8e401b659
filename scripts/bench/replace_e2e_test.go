//go:build e2e

package main

import (
	"regexp"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2EReplaceRuns(t *testing.T) {
	out := runHere(t, "--replace --json --volume 2000000 --callers 10 --binary "+binaries.Binary(t, "witan"))
	if !regexp.MustCompile(`"transfers":[1-9],"sent_bytes":\d{7}`).MatchString(out) {
		t.Errorf("the snapshot is not counted:\n%s", out)
	}
}
