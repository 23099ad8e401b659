package simulation

import (
	"context"
	"flag"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/torture/workload"
)

var restoreArchives = flag.Bool("archive", false, "run TestArchive")

// longestArchiveRun limits a seed of TestArchive, whose keys are never deleted.
const longestArchiveRun = 10 * time.Minute

// requiredOfArchive are the counts without which TestArchive proves nothing.
var requiredOfArchive = []string{
	"restores equal", "restores of latest", "writes required by the bound", "entries replayed", "requests to a failing target",
	"v2 compared", "v3 compared", "lease compared", "users compared",
}

// TestArchive lets all members archive under the faults of TestPromises, with a failing target and a wrong clock.
// Meanwhile an auditor restores random moments and the latest.
func TestArchive(t *testing.T) {
	if !*restoreArchives {
		t.Skip("each restore opens several databases, so only make simulate runs it")
	}
	forSeeds(t, "archive", simulateArchive)
}

func simulateArchive(n *nemesis) {
	t, run := n.t, n.run
	n.deck = deckOf("vanish", "replace", "isolate")
	outvoted := n.shape.Spare() > 0 // or nothing corrects a wrong clock
	a := &auditor{run: run, rng: run.Rand(1 << 41), scratch: t.TempDir()}
	n.beside = func(m *seat) func() {
		return a.startWitness(n.node(m), n.nodes.Config(m.node), outvoted && m.ID == wrongSeat)
	}
	for _, m := range n.seats {
		m.stopBeside()
		m.stopBeside = n.beside(m)
	}

	ctx, stop := context.WithCancel(t.Context())
	var background sync.WaitGroup
	defer background.Wait()
	defer stop()
	background.Go(func() { a.audit(ctx) })
	clients := n.clients
	clients.Rest = time.Second
	mix := clients.StartMix(ctx, 1, opsPerKeySet)
	defer mix.Stop()
	mix.AddBatches()
	defer clients.StartLocks(ctx, workload.LockOptions{}).Stop() // for keys that expire

	for number := 0; (number < 2 || run.Now() < min(*length, longestArchiveRun)) && !a.failed.Load(); number++ {
		if outvoted && number%4 == 0 {
			n.setWrongClock(ctx, a)
		}
		time.Sleep(n.between(settleTime, mostLost))
		if number%3 == 1 {
			n.breakTarget(a)
		}
		must(t, n.episode(ctx, 1+n.rng.IntN(2), 3*mostLost/2))
		a.setOutage(nil)
	}
	time.Sleep(mostLost + settleTime)
	for end := run.Now() + time.Minute; !a.bounded.Load() && run.Now() < end; { // the faults may have spared no member of a small cluster
		time.Sleep(time.Second)
	}
	stop()
	background.Wait()
	a.verify(t.Context())
	requireCounts(run, requiredOfArchive)
}

// wrongSeat has the wrong clock.
const wrongSeat = 1

// setWrongClock lets the wall clock of wrongSeat jump. A member that has the right clock is restarted for that.
func (n *nemesis) setWrongClock(ctx context.Context, a *auditor) {
	m, skew := n.seats[wrongSeat], []time.Duration{-24 * time.Hour, -20 * time.Second, 20 * time.Second, 24 * time.Hour}[n.rng.IntN(4)]
	n.run.Logf("the clock of %s is off by %v", m.Name, skew)
	n.run.Report.CountFault("wrong clock")
	a.skew.Store(int64(skew))
	if c := n.nodes.Config(m.node); c.WallClock == nil {
		n.stop(m)
		c.WallClock = func() time.Time { return time.Now().Add(time.Duration(a.skew.Load())) }
		must(n.t, n.heal(ctx))
	}
}

// breakTarget begins an outage of the target.
func (n *nemesis) breakTarget(a *auditor) {
	o := &outages[n.rng.IntN(len(outages))]
	n.run.Logf("%s", o.name)
	n.run.Report.CountFault(o.name)
	a.setOutage(o)
}
