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
	if out, err := exec.Command("make", "-C", "../..", "build", "bin/witan-torture").CombinedOutput(); err != nil {
		t.Fatalf("make: %v\n%s", err, out)
	}
	for name, want := range map[string]bool{"witan": false, "witan-torture": true} {
		text, err := os.ReadFile(filepath.Join("../../bin", name))
		if err != nil {
			t.Fatal(err)
		}
		for _, mark := range marks {
			if bytes.Contains(text, mark) != want {
				t.Errorf("bin/%s has %s: %v, want %v", name, mark, !want, want)
			}
		}
	}
}
