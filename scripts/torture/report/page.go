package report

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// These markers enclose the generated tables in the page.
const (
	tablesBegin = "<!-- The ledger: written by `torture ledger`, not by hand. -->\n"
	tablesEnd   = "<!-- The ledger's end. -->\n"
)

// UpdatePage regenerates the tables in a Markdown page from a ledger. It fails if the page lacks
// the markers that enclose them.
func UpdatePage(page, ledger string) error {
	runs, err := readLedger(ledger)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(page)
	if err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	before, rest, ok := bytes.Cut(text, []byte(tablesBegin))
	_, after, closed := bytes.Cut(rest, []byte(tablesEnd))
	if !ok || !closed {
		return fmt.Errorf("ledger: %s lacks the marks between which the tables go", page)
	}
	var b bytes.Buffer
	b.Write(before)
	b.WriteString(tablesBegin)
	writeTotals(&b, runs)
	writeRuns(&b, runs)
	b.WriteString(tablesEnd)
	b.Write(after)
	if err := os.WriteFile(page, b.Bytes(), 0o644); err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	return nil
}

// writeTotals writes one row of sums for etcd, and one for witan with each number of key groups.
// Failed runs are included.
func writeTotals(w io.Writer, runs []entry) {
	type row struct {
		name                      string
		runs, failed, faults, ops int
		seconds                   float64
		kinds                     map[string]int
	}
	var rows []*row
	for _, e := range runs {
		name := string(e.Kind)
		if e.Kind == procs.Witan {
			name = fmt.Sprintf("%s, %s", e.Kind, plural(e.Groups, "group"))
		}
		i := slices.IndexFunc(rows, func(c *row) bool { return c.name == name })
		if i < 0 {
			i, rows = len(rows), append(rows, &row{name: name, kinds: map[string]int{}})
		}
		c := rows[i]
		c.runs, c.ops, c.seconds = c.runs+1, c.ops+e.Ops, c.seconds+e.Seconds
		if !e.Pass {
			c.failed++
		}
		for kind, n := range e.Faults {
			c.kinds[kind] += n
			c.faults += n
		}
	}
	slices.SortFunc(rows, func(a, b *row) int { return cmp.Compare(b.name, a.name) })
	fmt.Fprint(w, "\n| | runs | hours | operations | faults | runs that failed | kinds of fault |\n|---|---|---|---|---|---|---|\n")
	for _, c := range rows {
		fmt.Fprintf(w, "| %s | %d | %.1f | %d | %d | %d | %s |\n",
			c.name, c.runs, c.seconds/3600, c.ops, c.faults, c.failed, formatCounts(c.kinds))
	}
}

// writeRuns writes one row for each run.
func writeRuns(w io.Writer, runs []entry) {
	fmt.Fprint(w, "\n| date | commit | scenario | server | members × groups | seed | minutes | operations | faults | figures | result |\n"+
		"|---|---|---|---|---|---|---|---|---|---|---|\n")
	for _, e := range runs {
		faults := 0
		for _, n := range e.Faults {
			faults += n
		}
		fmt.Fprintf(w, "| %s | %s | %s | %s | %d × %d | %d | %.1f | %d | %d | %s | %s |\n",
			e.Date, e.commits(), e.Scenario, e.Kind, e.Members, e.Groups, e.Seed, e.Seconds/60, e.Ops, faults, e.figures(), e.result())
	}
}

func (e *entry) commits() string {
	if e.OtherCommit == "" {
		return e.Commit
	}
	return e.Commit + " mixed with " + e.OtherCommit
}

// figures formats the median and worst values among the figures in seconds.
func (e *entry) figures() string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(e.Figures)) {
		if what, ok := strings.CutSuffix(name, " s"); ok && (strings.Contains(what, "worst") || strings.Contains(what, "median")) {
			out = append(out, fmt.Sprintf("%s %.2f s", strings.TrimSuffix(what, ","), e.Figures[name]))
		}
	}
	return strings.Join(out, "; ")
}

func (e *entry) result() string {
	switch {
	case e.Pass:
		return "0 violations"
	case len(e.Violations) > 0:
		return fmt.Sprintf("**%s**: %s", plural(len(e.Violations), "violation"), oneLine(e.Violations[0].String()))
	case len(e.Inconclusive) > 0:
		return "inconclusive: " + oneLine(e.Inconclusive[0])
	}
	return "failed"
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// oneLine makes text fit into a table cell.
func oneLine(text string) string {
	text = strings.NewReplacer("\n", " ", "|", "/").Replace(text)
	if len(text) > 160 {
		text = text[:160] + "…"
	}
	return text
}
