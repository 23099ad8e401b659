package simulation

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var buildMutants = flag.Bool("mutants", false, "compile each mutant of the server, and require that the simulation finds it")

// mutants are faults that are put into the server on purpose: in file, right becomes wrong.
var mutants = []struct{ name, file, right, wrong, checks string }{
	{
		"a quorum read skips ReadIndex", "cluster/internal/v2groups/read.go",
		"r.Quorum || r.Seen > frontier", "r.Seen > frontier",
		"linearizable|realtime", // the second sees a stale index also where the key has not changed
	},
	{
		"a renewal is acknowledged and not counted", "store/flat/lease.go",
		"tx.renew(id, l.ttl)", "",
		"v3-lease-early",
	},
	{
		"a watcher that is far behind skips an event", "watch/internal/hub/catchup.go",
		"page := h.tail.page(i, buf[:])", "if h.tail.n-i > 20 { i++ }; page := h.tail.page(i, buf[:])",
		"watch|v3-watch|v3-dense",
	},
	{
		"a repeated POST takes effect again", "internal/coord/once.go",
		`return o.Name != ""`, "return false",
		"job-doubled|message-doubled", // the effect, and not only the answer that once compares
	},
	{
		"the gateway drops the Idempotency-Key", "httpapi/gateway/forward.go",
		"out.URL = &target", `out.URL, out.Header = &target, out.Header.Clone(); out.Header.Del("Idempotency-Key")`,
		"once|job-doubled|message-doubled",
	},
	{
		"a purge leaves the delayed jobs", "internal/coord/cancel.go",
		"triesDir, delayedDir, failedDir", "triesDir, failedDir",
		"job-removed|queue-model",
	},
	{
		"maxDepth counts jobs that are gone", "internal/coord/depth.go",
		"t.jobs--", "",
		"queue-model",
	},
	{
		"a dead member's waiter stays for its TTL", "internal/coord/join.go",
		"t.TTL > placeTTL", "false",
		"dead-waiter",
	},
	{
		"a replay runs 300 ms past its moment", "cluster/archive/play.go",
		"record.Time.After(until)", "record.Time.After(until.Add(300 * time.Millisecond))",
		"archive-state|archive-moment",
	},
	{
		"a piece waits for 15 s", "cluster/archive/writer.go",
		"since >= sealEvery", "since >= 15*time.Second",
		"archive-loss|archive-gap",
	},
	{
		"the only voter commits before it has saved", "cluster/internal/raftfilter/filter.go",
		"to.withholdUnsaved(m, saved)", "_ = saved",
		"majority-saves",
	},
	{
		"a slow reader is never given up", "cluster/internal/groupset/readers.go",
		"cancel(ErrSlowReader)", "",
		"majority-serves",
	},
	{
		"one full disk compacts the history of all", "cluster/internal/v3group/retention.go",
		"g.Group.quorumRoom(ctx, o.HistoryBytes)", "o.HistoryBytes",
		"majority-history",
	},
}

// testsOf returns the arguments of the test binary that run checks.
func testsOf(checks string) []string {
	switch {
	case strings.HasPrefix(checks, "archive-"):
		return []string{"-test.run", "TestArchive", "-archive"}
	case checks == "majority-serves":
		return []string{"-test.run", "TestMajority", "-ailment", slowSnapshot}
	case strings.HasPrefix(checks, "majority-"):
		return []string{"-test.run", "TestMajority", "-ailment", "nearly full disk"}
	}
	return []string{"-test.run", "TestPromises|TestWaiters"}
}

// TestMutants checks that each mutant still fits the source. With -mutants it also runs the simulation on each,
// through an overlay that leaves the source as it is.
func TestMutants(t *testing.T) {
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			file, err := filepath.Abs(filepath.Join("../../..", m.file))
			must(t, err)
			source, err := os.ReadFile(file)
			must(t, err)
			if n := strings.Count(string(source), m.right); n != 1 {
				t.Fatalf("%s has %q %d times, want once: adapt the mutant", m.file, m.right, n)
			}
			if !*buildMutants {
				return
			}
			mutated, overlay := filepath.Join(t.TempDir(), "mutated.go"), filepath.Join(t.TempDir(), "overlay.json")
			replace, err := json.Marshal(map[string]any{"Replace": map[string]string{file: mutated}})
			must(t, err)
			must(t, os.WriteFile(overlay, replace, 0o600))
			must(t, os.WriteFile(mutated, []byte(strings.Replace(string(source), m.right, m.wrong, 1)), 0o600))
			binary := filepath.Join(t.TempDir(), "simulation.test")
			if out, err := exec.CommandContext(t.Context(), "go", "test", "-overlay", overlay, "-vet=off", "-c", "-o", binary).CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			findViolation(t, binary, m.checks)
		})
	}
}

// findViolation tries seeds until the test binary reports a violation of checks. A seed that fails for another reason
// does not end the search, because a mutant can also leave a run with nothing to check.
func findViolation(t *testing.T, binary, checks string) {
	const maxSeeds = 5
	var outputs []byte
	firstSeed := 1
	if checks == "majority-serves" {
		firstSeed = 2 // its leader has a small disk
	}
	for seed := firstSeed; seed < firstSeed+maxSeeds; seed++ {
		args := append(testsOf(checks), "-test.failfast", "-test.timeout", "10m", "-seeds", "1", "-seed", strconv.Itoa(seed))
		out, err := exec.CommandContext(t.Context(), binary, args...).CombinedOutput()
		if violation := regexp.MustCompile(`(?m)^ +(` + checks + `): .*`).Find(out); err != nil && violation != nil {
			t.Logf("%s\n%s", regexp.MustCompile(`seed \d+ failed after .*`).Find(out), violation)
			return
		}
		outputs = append(outputs, out...)
	}
	t.Fatalf("no violation of %s in %d seeds\n%s", checks, maxSeeds, outputs)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
