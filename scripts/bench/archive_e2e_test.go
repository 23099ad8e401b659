//go:build e2e

package main

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EArchiveAndUsageRun runs a few rows. Each row fails if its work is not done.
func TestE2EArchiveAndUsageRun(t *testing.T) {
	for args, want := range map[string]string{
		"--archive --workloads base-200,replay-200,restore-200":      "witan restore, 20 keys",
		"--archive --workloads json":                                 "KiB",
		"--usage --workloads du-v3":                                  "slowest put",
		"--usage --workloads changes-v3 --duration 1ms --warm-up 0s": "the same in v2",
	} {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			if out := runHere(t, args+" --keys 20 --rounds 1 --binary "+binaries.Binary(t, "witan")); !strings.Contains(out, want) {
				t.Errorf("%q is not in:\n%s", want, out)
			}
		})
	}
}
