// Package harness provides the run that scenarios, faults and workloads share: one cluster, one
// recorded history and one report.
package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
	"github.com/witan-kv/witan/scripts/torture/report"
)

// Run is one execution of a scenario. Now, Rand, Logf, History and Endpoints are safe for
// concurrent use. The cluster and the other methods belong to the goroutine of the scenario.
type Run struct {
	Config   Config
	History  *history.Recorder
	Report   *report.Report
	Progress io.Writer // receives the output of Logf

	Cluster   *procs.Cluster // nil until Boot
	Endpoints *Endpoints     // nil until Boot
	// Subject is the cluster as the workloads see it. It stands for Cluster, unless a simulation replaces it.
	Subject Subject
	// LeftPaused is a member that Heal skips. Only a run that must fail sets it.
	LeftPaused *procs.Member

	borrowed bool // the cluster belongs to another run, which reports its crashes
	cleanups []func()
	evidence map[string]func() error
}

// NewRun returns a run of the named scenario. It starts nothing.
func NewRun(scenario string, c Config, progress io.Writer) *Run {
	setup := report.Setup{Scenario: scenario, Kind: c.Kind, Seed: c.Seed, Members: c.Members, Groups: c.Groups}
	r := &Run{
		Config: c, History: history.NewRecorder(), Report: report.New(setup), Progress: progress,
		evidence: map[string]func() error{},
	}
	r.Subject = processes{r}
	return r
}

// Round returns the n-th run on the cluster of r. It shares the clock, and has a history, a report, a seed
// and a directory of its own, so that what it records is freed when it has been checked.
func (r *Run) Round(n int, progress io.Writer) (*Run, error) {
	c := r.Config
	c.Seed, c.Dir = c.Seed+uint64(n), filepath.Join(c.Dir, fmt.Sprint("round-", n))
	round := NewRun(fmt.Sprint("round ", n), c, progress)
	round.Cluster, round.Endpoints, round.History, round.borrowed = r.Cluster, r.Endpoints, r.History.Next(), true
	if r.Cluster == nil {
		round.Subject = r.Subject
	}
	return round, os.Mkdir(c.Dir, 0o700)
}

// Execute calls scenario and returns the finished report. An error from scenario makes the run
// inconclusive. Execute stops everything that the run started and removes Config.Dir, except that
// it keeps the directory of a failed run if Config.Keep is set.
func (r *Run) Execute(ctx context.Context, scenario func(context.Context, *Run) error) *report.Report {
	defer r.removeOrKeepDir()
	defer r.cleanUp() // in case the scenario panics
	begin := time.Now()
	if err := cmp.Or(scenario(ctx, r), ctx.Err()); err != nil {
		r.Report.MarkInconclusive("the run was aborted: %v", err)
	}
	r.Shutdown()
	r.Report.Finish(r.History, time.Since(begin))
	return r.Report
}

// Now returns the time since the run began, on the clock of the history.
func (r *Run) Now() time.Duration { return r.History.Clock.Now() }

// Rand returns a generator that depends only on the seed and on stream. Changing a stream number,
// or the order of the draws from it, changes what a seed reproduces.
func (r *Run) Rand(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(r.Config.Seed, stream)) }

// Logf prints a line of progress, prefixed with the time since the run began.
func (r *Run) Logf(format string, args ...any) {
	fmt.Fprintf(r.Progress, "%7.2fs %s\n", r.Now().Seconds(), fmt.Sprintf(format, args...))
}

// Defer registers a function for Shutdown, which calls them in reverse order.
func (r *Run) Defer(cleanup func()) { r.cleanups = append(r.cleanups, cleanup) }

// Shutdown reports crashes of members as violations and stops everything that the run has started.
// The run may boot a new cluster afterwards.
func (r *Run) Shutdown() {
	r.checkCrashes()
	r.cleanUp()
}

func (r *Run) cleanUp() {
	for len(r.cleanups) > 0 {
		last := len(r.cleanups) - 1
		r.cleanups[last]()
		r.cleanups = r.cleanups[:last]
	}
}

// SaveOnFailure registers a function that saves evidence when the directory of a failed run is
// kept. It is called after Shutdown, and replaces an earlier function of the same name.
func (r *Run) SaveOnFailure(name string, save func() error) { r.evidence[name] = save }

// SaveJSONOnFailure is like SaveOnFailure for a value, which is written to name.json.
func (r *Run) SaveJSONOnFailure(name string, value any) {
	r.SaveOnFailure(name, func() error {
		text, err := json.Marshal(value)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(r.Config.Dir, name+".json"), text, 0o600)
	})
}

func (r *Run) removeOrKeepDir() {
	if r.Report.Pass || !r.Config.Keep {
		_ = os.RemoveAll(r.Config.Dir)
		return
	}
	r.SaveJSONOnFailure("history", r.History.Ops())
	for name, save := range r.evidence {
		if err := save(); err != nil {
			r.Logf("%s not saved: %v", name, err)
		}
	}
	fmt.Fprintln(r.Progress, "kept in", r.Config.Dir)
}
