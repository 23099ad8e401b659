//go:build e2e

package main

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// TestE2EUsesWorkloadsRun runs a row of each kind. All rows would take too long, because most start their own servers.
func TestE2EUsesWorkloadsRun(t *testing.T) {
	servers := " --binary " + binaries.Binary(t, "witan") + " --etcd " + binaries.Program(t, testEtcd37) + " --nats " + binaries.Program(t, natsBinary)
	for _, names := range []string{"nats-batch", "claim-delayed", "lock,job", "lock-answers,lock-handover", "queue-memory", "contended", "settings-put-one", "settings"} {
		t.Run(names, func(t *testing.T) {
			t.Parallel()
			out := runHere(t, "--uses --workloads "+names+servers+" --keys 10 --jobs 20 --watchers 20 --connections 3 --rounds 1 --duration 10ms --warm-up 0s")
			_, tables, _ := strings.Cut(out, "\nmeasurement")
			if rows := strings.Count(tables, "\n") - 1; rows != 1+strings.Count(names, ",") {
				t.Errorf("%d rows:\n%s", rows, out)
			}
		})
	}
}
