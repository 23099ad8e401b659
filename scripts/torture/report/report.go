// Package report collects the results of a run and prints them.
package report

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Setup identifies a run: what was tested, and with which seed.
type Setup struct {
	Scenario string     `json:"scenario"`
	Kind     procs.Kind `json:"kind"`
	Seed     uint64     `json:"seed"`
	Members  int        `json:"members"`
	Groups   int        `json:"groups"`
}

// Report holds the results of a run. Violate, MarkInconclusive, CountFault, Count and SetFigure are
// safe for concurrent use. Everything else belongs to the goroutine of the scenario.
type Report struct {
	Setup
	Pass         bool               `json:"pass"`
	Seconds      float64            `json:"seconds"`
	Ops          int                `json:"ops"`
	OK           int                `json:"ok"`
	Fail         int                `json:"fail"`
	Unknown      int                `json:"unknown"`
	Faults       map[string]int     `json:"faults"`  // injected faults, by kind
	Checked      map[string]int     `json:"checked"` // how much each check examined
	Figures      map[string]float64 `json:"figures"` // measurements; names end in the unit
	Violations   []check.Violation  `json:"violations"`
	Inconclusive []string           `json:"inconclusive"`    // why the run proves nothing
	Parts        []*Report          `json:"parts,omitempty"` // the runs of a suite
	Trend        *Trend             `json:"trend,omitempty"` // of a soak

	mu          sync.Mutex
	figureOrder []string
}

// New returns an empty report.
func New(setup Setup) *Report {
	return &Report{
		Setup:  setup,
		Faults: map[string]int{}, Checked: map[string]int{}, Figures: map[string]float64{},
		Violations: []check.Violation{}, Inconclusive: []string{},
	}
}

// maxViolations limits the violations kept for each check. One bug can cause thousands.
const maxViolations = 20

// Violated reports whether a violation is recorded. It is safe for concurrent use.
func (r *Report) Violated() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.Violations) > 0
}

// Violate records violations, which fail the run.
func (r *Report) Violate(found ...check.Violation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, v := range found {
		same := 0
		for _, old := range r.Violations {
			if old.Check == v.Check {
				same++
			}
		}
		r.Checked["violations of "+v.Check]++
		if same < maxViolations {
			r.Violations = append(r.Violations, v)
		}
	}
}

// Violatef records one violation of the named check. It is safe for concurrent use.
func (r *Report) Violatef(name, format string, args ...any) {
	r.Violate(check.Violation{Check: name, Detail: fmt.Sprintf(format, args...)})
}

// MarkInconclusive records a reason why the run proves nothing, which fails it.
func (r *Report) MarkInconclusive(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Inconclusive = append(r.Inconclusive, fmt.Sprintf(format, args...))
}

// CountFault records that a fault was injected.
func (r *Report) CountFault(kind string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Faults[kind]++
}

// Count adds n to a counter in Checked.
func (r *Report) Count(what string, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Checked[what] += n
}

// SetFigure records a measurement, replacing an earlier one of the same name.
func (r *Report) SetFigure(name string, value float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.Figures[name]; !ok {
		r.figureOrder = append(r.figureOrder, name)
	}
	r.Figures[name] = value
}

// MaxFigure records a measurement if it is the largest of its name so far.
func (r *Report) MaxFigure(name string, value float64) {
	r.mu.Lock()
	old := r.Figures[name]
	r.mu.Unlock()
	r.SetFigure(name, max(old, value))
}

// AddPart appends a run of a suite and counts its operations. Its violations do not fail r.
func (r *Report) AddPart(p *Report) {
	r.Parts = append(r.Parts, p)
	r.addOps(p)
}

func (r *Report) addOps(p *Report) {
	r.Ops, r.OK, r.Fail, r.Unknown = r.Ops+p.Ops, r.OK+p.OK, r.Fail+p.Fail, r.Unknown+p.Unknown
}

// Merge is like AddPart, but also adds the violations and counters of p to r.
func (r *Report) Merge(p *Report) {
	r.AddPart(p)
	r.addFindings(p)
	for _, why := range p.Inconclusive {
		r.MarkInconclusive("%s, seed %d: %s", p.Scenario, p.Seed, why)
	}
}

// AddRound adds the operations, violations and counters of a round to r, and keeps the largest of each worst
// figure. Whether an inconclusive round fails r is left to the caller.
func (r *Report) AddRound(p *Report) {
	r.addOps(p)
	r.addFindings(p)
	r.Count("rounds", 1)
	for _, name := range p.figureOrder {
		if strings.Contains(name, "worst") {
			r.MaxFigure(name, p.Figures[name])
		}
	}
}

func (r *Report) addFindings(p *Report) {
	for _, v := range p.Violations {
		v.Detail = fmt.Sprintf("%s, seed %d: %s", p.Scenario, p.Seed, v.Detail)
		r.Violate(v)
	}
	for kind, n := range p.Faults {
		r.Faults[kind] += n
	}
	for what, n := range p.Checked {
		r.Count(what, n)
	}
}

// CountOp counts an operation by its outcome.
func (r *Report) CountOp(outcome history.Outcome) {
	r.Ops++
	switch outcome {
	case history.OK:
		r.OK++
	case history.Fail:
		r.Fail++
	case history.Unknown:
		r.Unknown++
	}
}

// Finish counts the recorded operations and decides whether the run passed.
func (r *Report) Finish(rec *history.Recorder, took time.Duration) {
	for _, op := range rec.Ops() {
		r.CountOp(op.Outcome)
	}
	r.Seconds = took.Seconds()
	r.Pass = len(r.Violations) == 0 && len(r.Inconclusive) == 0
}

// Print writes the table, followed by the whole report as one line of JSON.
func (r *Report) Print(w io.Writer) {
	r.PrintTable(w)
	line, err := json.Marshal(r)
	if err != nil {
		line = fmt.Appendf(nil, "{%q:%q}", "error", err)
	}
	fmt.Fprintf(w, "%s\n", line)
}

// PrintTable writes the report in a form for people to read.
func (r *Report) PrintTable(w io.Writer) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "%s\t%s, %d members, %d groups, seed %d, %.1f s\n",
		r.Scenario, r.Kind, r.Members, r.Groups, r.Seed, r.Seconds)
	fmt.Fprintf(t, "operations\t%d: ok %d, fail %d, unknown %d\n", r.Ops, r.OK, r.Fail, r.Unknown)
	fmt.Fprintf(t, "faults\t%s\n", formatCounts(r.Faults))
	fmt.Fprintf(t, "checked\t%s\n", formatCounts(r.Checked))
	for _, name := range r.figureOrder {
		fmt.Fprintf(t, "%s\t%.3g\n", name, r.Figures[name])
	}
	fmt.Fprintf(t, "violations\t%d\n", len(r.Violations))
	_ = t.Flush()
	r.printParts(w)
	if r.Trend != nil {
		r.Trend.print(w)
	}
	for _, v := range r.Violations {
		fmt.Fprintln(w, "  "+v.String())
		for _, e := range v.Evidence[:min(len(v.Evidence), 6)] {
			fmt.Fprintln(w, "      "+e)
		}
	}
	for _, why := range r.Inconclusive {
		fmt.Fprintln(w, "  inconclusive:", why)
	}
	fmt.Fprintln(w, r.result())
}

// printParts writes a row for each run of a suite, as a Markdown table.
func (r *Report) printParts(w io.Writer) {
	if len(r.Parts) == 0 {
		return
	}
	t := tabwriter.NewWriter(w, 0, 0, 1, ' ', 0)
	fmt.Fprint(t, "\n| scenario\t| members × groups\t| seconds\t| operations\t| faults\t| result\t|\n")
	fmt.Fprint(t, "| ---\t| ---\t| ---:\t| ---:\t| ---:\t| ---\t|\n")
	for _, p := range r.Parts {
		faults := 0
		for _, n := range p.Faults {
			faults += n
		}
		fmt.Fprintf(t, "| %s\t| %d × %d\t| %.0f\t| %d\t| %d\t| %s\t|\n", p.Scenario, p.Members, p.Groups, p.Seconds, p.Ops, faults, p.result())
	}
	fmt.Fprintln(t)
	_ = t.Flush()
}

func (r *Report) result() string {
	if r.Pass {
		return "PASS"
	}
	return "FAIL"
}

func formatCounts(m map[string]int) string {
	var parts []string
	for k, n := range m {
		parts = append(parts, fmt.Sprintf("%s %d", k, n))
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}
