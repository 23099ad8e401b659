package report

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// Trend is the resource usage of the members through a long run.
type Trend struct {
	Length   time.Duration  `json:"length"`
	Window   time.Duration  `json:"window"`   // that one row covers
	Judged   bool           `json:"judged"`   // by check.LevelsOff
	Survivor []check.Sample `json:"survivor"` // of the member that was never restarted
	Others   []check.Sample `json:"-"`
}

// print writes two Markdown tables.
func (t *Trend) print(w io.Writer) {
	fmt.Fprintln(w, "\nThe member that was never restarted, median (peak):")
	t.printWindows(w, t.Survivor)
	if t.Judged {
		printRow(w, "last third (limit)", func(g check.Gauge) string {
			last, limit, _ := g.Level(t.Survivor, t.Length)
			return fmt.Sprintf("%d (%d)", last, limit)
		})
	} else {
		fmt.Fprintln(w, "\nGrowth was not judged: that needs a complete run of at least", 3*t.Window)
	}
	fmt.Fprintln(w, "\nThe other members, median (peak):")
	t.printWindows(w, t.Others)
	fmt.Fprintln(w)
}

// printWindows writes a row for each window. The last one includes a rest of less than half a window.
func (t *Trend) printWindows(w io.Writer, samples []check.Sample) {
	fmt.Fprintln(w)
	printRow(w, "minutes", func(g check.Gauge) string { return g.Name })
	printRow(w, "---", func(check.Gauge) string { return "---:" })
	for from, to := time.Duration(0), t.Window; from < t.Length; from, to = to, to+t.Window {
		if t.Length < to+t.Window/2 {
			to = t.Length
		}
		printRow(w, fmt.Sprintf("%.3g–%.3g", from.Minutes(), to.Minutes()), func(g check.Gauge) string {
			median, _ := g.Percentile(samples, from, to, 50)
			peak, ok := g.Percentile(samples, from, to, 100)
			if !ok {
				return ""
			}
			return fmt.Sprintf("%d (%d)", median, peak)
		})
	}
}

func printRow(w io.Writer, first string, cell func(check.Gauge) string) {
	cells := []string{first}
	for _, g := range check.Gauges() {
		cells = append(cells, cell(g))
	}
	fmt.Fprintf(w, "| %s |\n", strings.Join(cells, " | "))
}
