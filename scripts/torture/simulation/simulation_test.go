package simulation

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seeds     = flag.Uint64("seeds", 1, "the number of seeds, each with a cluster of its own")
	length    = flag.Duration("simulate", 30*time.Second, "simulated time for each seed; the first two rounds always run")
	calm      = flag.Duration("calm", 5*time.Minute, "the longest calm round, and the longest silence after it")
)

const (
	stormTime = 30 * time.Second
	// A storm has no faults for healthyTime at its beginning and end, so that every kind of client gets its turn.
	healthyTime = 3 * time.Second

	rate         = 3   // operations per second of each main client
	opsPerKeySet = 400 // see workload.Driver.StartMix
)

// required are the counts of the report without which a run proves nothing.
var required = []string{
	"ok " + string(history.Get), "ok " + string(history.QuorumGet), "ok " + string(history.Set), "ok " + string(history.Create), "ok " + string(history.CAS),
	"batches ok", "listed", "events", "events of random watches", "locks held", "appended", "hash pairs", "leases", "renewals",
	"v3 operations", "v3 events", "v3 progress reports", "v3 locks held", "v3 compactions", "v3 leases expired", "v3 times to live", "v3 HashKV pairs",
	"lines held", "lines held by recipe", "jobs added", "jobs claimed", "jobs finished", "repeats of a success",
	"messages published", "messages received", "messages received by recipe", "responses predicted", "responses through the gateway",
}

// rare are the counts that only a run of longRun is sure to have.
var rare = []string{"clients died", "jobs added in batches", "jobs claimed in batches", "jobs claimed by also", "jobs set aside", "jobs cancelled", "purges"}

const longRun = time.Hour

func TestPromises(t *testing.T) { forSeeds(t, "simulation", simulate) }

// forSeeds runs a test on the cluster of each seed. The members' logs, and the history of a round that fails, are
// its artifacts.
func forSeeds(t *testing.T, name string, test func(*nemesis)) {
	forShapes(t, name, harness.DrawShape, test)
}

func forShapes(t *testing.T, name string, shapeOf func(seed uint64) harness.Shape, test func(*nemesis)) {
	for i := range *seeds {
		seed := *firstSeed + i
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			dir, shape := t.ArtifactDir(), shapeOf(seed)
			t.Log(shape)
			simtest.Run(t, func(t *testing.T) {
				var journal strings.Builder
				run := harness.NewRun(name, harness.Config{
					Seed: seed << 32, // a round's seed is the run's plus its number, so those of two runs must be far apart
					Kind: procs.Witan, Members: len(shape.Machines), Groups: shape.Groups, V3: true, Uses: true, Dir: dir, Keep: true,
				}, &journal)
				n := &nemesis{run: run, rng: run.Rand(1 << 40), clients: workload.NewDriver(run)}
				run.Report.Seed, run.Config.SnapshotCount = seed, 200<<n.rng.IntN(5)
				defer conclude(t, run, &journal)
				if n.servers = startServers(t, run, shape, createLog(t, dir)); shape.Keyed {
					must(t, n.clients.AddUsers(t.Context()))
				}
				test(n)
			})
		})
	}
}

// simulate runs one cluster through rounds: a storm, a calm round and a silence, and so on. Each round is checked
// and forgotten before the next.
func simulate(n *nemesis) {
	run, total := n.run, n.run.Report
	n.deck = deckOf("replace") // so the shortest run changes members too
	for number := 0; (number < 2 || run.Now() < *length) && len(total.Violations) == 0; number++ {
		if number%2 == 0 {
			n.round(number, n.storm)
			continue
		}
		n.round(number, n.calm)
		time.Sleep(min(*calm, *length-run.Now()))
	}
	needed := required
	if *length >= longRun {
		needed = slices.Concat(required, rare)
	}
	if len(n.seats) == 1 {
		needed = slices.DeleteFunc(slices.Clone(needed), func(what string) bool { return strings.HasSuffix(what, " pairs") })
	}
	requireCounts(run, needed)
}

// requireCounts fails a run that has found nothing because it has checked nothing.
func requireCounts(run *harness.Run, needed []string) {
	total := run.Report
	for _, what := range needed {
		if total.Checked[what] == 0 && len(total.Violations) == 0 {
			total.MarkInconclusive("the count of %q is 0", what)
		}
	}
}

// conclude prints the report of a run. It is deferred, so that it also runs after t.Fatal.
func conclude(t *testing.T, run *harness.Run, journal *strings.Builder) {
	total := run.Report
	var table strings.Builder
	total.Finish(run.History, run.Now())
	total.Pass = total.Pass && !t.Failed()
	total.PrintTable(&table)
	if total.Pass {
		t.Logf("\n%s", &table)
		return
	}
	t.Errorf("seed %d failed after %v of simulated time\n%s%s"+
		"To repeat this shape and these faults, though not the schedule of goroutines, and keep the logs and the history:\n"+
		"go test ./scripts/torture/simulation -run %[7]s -v -archive -artifacts -seed %[1]d -simulate %[5]v -calm %[6]v -ailment %[8]q",
		total.Seed, run.Now().Round(time.Second), journal, &table, *length, *calm, path.Dir(t.Name()), *onlyAilment)
}

func createLog(t *testing.T, dir string) *os.File {
	logs, err := os.Create(filepath.Join(dir, "members.log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = logs.Close() })
	return logs
}

// round calls play with empty key spaces, and adds its findings to the run. Faults may leave a single round with
// too little to prove anything, so that is judged on the whole run, by required.
func (n *nemesis) round(number int, play func(context.Context, *workload.Driver) error) {
	round, err := n.run.Round(number, n.run.Progress)
	if err != nil {
		n.t.Fatal(err)
	}
	round.Report.Seed = n.run.Report.Seed
	n.run.Logf("round %d", number)
	n.run.Report.AddRound(round.Execute(n.t.Context(), func(ctx context.Context, round *harness.Run) error {
		clients := n.clients.Next(round)
		if number > 0 {
			err = clients.Empty(ctx, round.Now())
		}
		if err == nil {
			err = play(ctx, clients)
		}
		if err != nil && !errors.Is(err, harness.ErrNotHealed) {
			err = round.NotHealed(ctx, err)
		}
		for _, op := range round.History.Ops() {
			if op.Outcome == history.OK {
				round.Report.Count("ok "+string(op.Kind), 1)
			}
		}
		round.Config.Keep = len(round.Report.Violations) > 0
		return err
	}))
}

// storm runs all general workloads under one episode of faults after another. Its checks search for linearizations
// while the fake clock stands still, so their time limits never end a search.
func (n *nemesis) storm(ctx context.Context, clients *workload.Driver) error {
	clients.Rest = time.Second
	watchers, err := clients.StartRootWatchers(ctx, true)
	if err != nil {
		return err
	}
	clients.StartRandomWatchers(ctx)
	locks := clients.StartLocks(ctx, workload.LockOptions{})
	uses := clients.StartUses(ctx, 0)
	mix := clients.StartMix(ctx, rate, opsPerKeySet)
	mix.AddBatches()
	time.Sleep(healthyTime)
	for end := clients.Now() + min(stormTime, *length/3); err == nil && clients.Now() < end; {
		err = n.episode(ctx, 1+n.rng.IntN(3), 3*time.Second)
		time.Sleep(n.between(0, time.Second))
	}
	time.Sleep(healthyTime)
	uses.Stop()
	mix.Stop()
	locks.Stop()
	if err != nil {
		return err
	}
	return clients.Check(ctx, watchers, 0)
}

// calm has only holders of leases and TTLs, and one fault at a time. The longer it is, the longer are the TTLs, the
// faults and the pauses, so that it costs little more.
func (n *nemesis) calm(ctx context.Context, clients *workload.Driver) error {
	duration := max(min(n.between(*calm/10, *calm), (*length-clients.Now())/2), 10*time.Second)
	ttl := max(duration/5, workload.V3LeaseTTL).Truncate(time.Second)
	clients.Config.Slack = ttl // for the last leases to expire
	holders, err := clients.StartHolders(ctx, ttl)
	if err != nil {
		return err
	}
	n.outages = nil
	time.Sleep(ttl)
	for end := clients.Now() + duration - ttl; clients.Now() < end; time.Sleep(n.between(0, ttl)) {
		if err := n.episode(ctx, 1, 2*ttl); err != nil {
			return err
		}
	}
	err = holders.Check(ctx, func() history.Stalls { return n.outages }, 0)
	clients.CheckReplicas(ctx)
	return err
}
