package main

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The path of the data directory is no pattern, format or URL. The member has raft snapshots, and
// the neighbor is what the first two names would match.
func TestDataDirWithSpecialCharacters(t *testing.T) {
	t.Parallel()
	names := []string{"d[1]", "d*1", `x\y`, "100%s", "[", "a?b#c d", "no space left on device"}
	parent := t.TempDir()
	neighbor := startProcess(t, filepath.Join(parent, "d1"))
	put(t, neighbor.url, "/k", "neighbor")
	neighbor.Stop(t, syscall.SIGKILL)
	for _, name := range names {
		dir := filepath.Join(parent, name)
		for round := range 3 {
			p := startProcess(t, dir, "--snapshot-count", "5")
			if _, body := get(t, p.url+"/v2/keys/k"); round > 0 && !strings.Contains(body, fmt.Sprintf(`"%d-11"`, round-1)) {
				t.Errorf("%s after %d kills: %s", name, round, body)
			}
			for i := range 12 {
				if status, body := put(t, p.url, "/k", fmt.Sprintf("%d-%d", round, i)); status > http.StatusCreated {
					t.Fatalf("%s: %d %s", name, status, body)
				}
			}
			p.Stop(t, syscall.SIGKILL)
			if strings.Contains(p.Log(), "damaged") {
				t.Errorf("%s is taken for damaged", name)
			}
		}
	}
	neighbor = startProcess(t, filepath.Join(parent, "d1"))
	if _, body := get(t, neighbor.url+"/v2/keys/k"); !strings.Contains(body, "neighbor") {
		t.Errorf("the neighbor has %s", body)
	}
}
