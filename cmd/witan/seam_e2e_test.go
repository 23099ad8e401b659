//go:build e2e

package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The fault-injection code must be in the torture build and absent from a release.
func TestE2EReleaseHasNoSeam(t *testing.T) {
	marks := [][]byte{[]byte("TORTURE_LISTEN"), []byte("main.newFakeClock"), []byte("cluster.(*Node).Snapshot"), []byte("store.(*Store).Compact\x00")}
	for _, build := range []struct {
		tags string
		want bool
	}{{"", false}, {"torture", true}} {
		path := filepath.Join(t.TempDir(), "witan")
		if out, err := exec.Command("go", "build", "-trimpath", "-tags", build.tags, "-o", path, ".").CombinedOutput(); err != nil {
			t.Fatalf("build: %v\n%s", err, out)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, mark := range marks {
			if bytes.Contains(text, mark) != build.want {
				t.Errorf("built with tags %q, found %s: %v, want %v", build.tags, mark, !build.want, build.want)
			}
		}
	}
}
