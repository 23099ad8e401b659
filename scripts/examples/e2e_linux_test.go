//go:build e2e

package examples

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EExamples runs all examples and faults.sh at the same time, whatever -parallel is: they mostly wait for TTLs.
func TestE2EExamples(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{"witan", "witanctl"} {
		if err := os.Symlink(binaries.Binary(t, name), filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	var all sync.WaitGroup
	for _, name := range names(t) {
		all.Go(func() { t.Run(name, func(t *testing.T) { testExample(t, bin, name) }) })
	}
	for _, fault := range []string{"idle", "away", "lost"} {
		all.Go(func() { t.Run("faults-"+fault, func(t *testing.T) { testExample(t, bin, "faults", fault) }) })
	}
	all.Wait()
}

func testExample(t *testing.T, bin, name string, args ...string) {
	const lastLines = 12
	start := time.Now()
	output, exitCode := runScript(t, bin, append([]string{"./" + name + ".sh"}, args...)...)
	switch {
	case exitCode != 0 && os.Getenv("CI") == "" && strings.Contains(output, "FAILED: install with"):
		t.Skip("SKIPPED:", output) // as binaries.Program does
	case exitCode != 0 || !strings.Contains(output, name+": passed in"):
		t.Fatalf("exit code %d:\n%s", exitCode, output)
	}
	lines := strings.Split(strings.TrimSpace(output), "\n")
	t.Logf("took %s, and ends:\n%s", time.Since(start).Round(time.Second), strings.Join(lines[max(0, len(lines)-lastLines):], "\n"))
}
