package simulation

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// TestWaitersOfDeadMember lets a member vanish. Its own clients must lose their places, and those of the gateway must
// still be served. Only the kernel's TCP finds dead clients, so they are left to torture's dead-waiters.
func TestWaitersOfDeadMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T) {
		run := harness.NewRun("waiters", harness.Config{Kind: procs.Witan, Members: 3, Groups: 1, Dir: t.TempDir()}, io.Discard)
		n := &nemesis{servers: startServers(t, run, harness.PlainShape(3, 0, 1), io.Discard)}
		victim, gateway := n.seats[2], []*simtest.Host{n.gatewayHost}
		time.Sleep(time.Second) // the gateway finds the members
		simtest.Partition(gateway, n.others(victim))
		time.Sleep(8 * time.Second) // and its health check finds only the victim
		report := run.Execute(t.Context(), func(ctx context.Context, run *harness.Run) error {
			clients := workload.NewDriver(run)
			direct, err := clients.StartWaiters(ctx, "direct", victim.Client, n.dial)
			must(t, err)
			forwarded, err := clients.StartWaiters(ctx, "forwarded", run.Endpoints.Gateway, n.dial)
			must(t, err)
			n.world.Heal()
			simtest.Partition(n.hosts(victim), append(n.others(victim), n.gatewayHost))
			deadline := time.After(workload.AfterMemberDeath)
			n.stop(victim)
			<-deadline
			direct.CheckDropped(ctx)
			forwarded.CheckServed(ctx)
			return nil
		})
		if !report.Pass {
			report.PrintTable(t.Output())
			t.Fail()
		}
	})
}
