package main

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"text/tabwriter"
)

// table is shown as text or as Markdown.
type table struct {
	header []string
	rows   [][]string
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// text prints the table as plain text.
func (t *table) text(w io.Writer) error {
	tabs := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range append([][]string{t.header}, t.rows...) {
		fmt.Fprintln(tabs, strings.Join(row, "\t"))
	}
	return tabs.Flush()
}

// markdown prints the table as Markdown. All columns but the first are figures.
func (t *table) markdown(w io.Writer) {
	line := func(row []string) { fmt.Fprintf(w, "| %s |\n", strings.Join(row, " | ")) }
	line(t.header)
	fmt.Fprintf(w, "|---|%s\n", strings.Repeat("---:|", len(t.header)-1))
	for _, row := range t.rows {
		line(row)
	}
}

// withRange shows a median with the lowest and the highest round, if they
// look different.
func withRange(s spread, format func(float64) string) string {
	if format(s.Min) == format(s.Max) {
		return format(s.Median)
	}
	return fmt.Sprintf("%s (%s–%s)", format(s.Median), format(s.Min), format(s.Max))
}

// whole formats a number without decimals and with thousands separators.
func whole(v float64) string {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return "–"
	}
	digits := strconv.FormatInt(int64(math.Round(v)), 10)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// decimals returns a formatter with the given number of decimals.
func decimals(n int) func(float64) string {
	return func(v float64) string {
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return "–"
		}
		return strconv.FormatFloat(v, 'f', n, 64)
	}
}

// ratio formats a ratio with two decimals, or with as many as its first digit needs.
func ratio(v float64) string {
	switch {
	case v == 0:
		return "0"
	case v > 0 && v < 0.01:
		return decimals(int(math.Ceil(-math.Log10(v))))(v)
	}
	return decimals(2)(v)
}

func percent(v float64) string { return decimals(0)(100*v) + " %" }

// inBytes formats a size with its unit.
func inBytes(n float64) string {
	if n < 1<<20 {
		return decimals(1)(n/(1<<10)) + " KiB"
	}
	return whole(n/(1<<20)) + " MiB"
}

func inSeconds(v float64) string            { return decimals(2)(v) + " s" }
func inMilliseconds(seconds float64) string { return whole(1000*seconds) + " ms" }
func inPercent(share float64) string        { return decimals(1)(100*share) + " %" }

func inMicroseconds(v float64) string {
	if math.IsNaN(v) {
		return "–"
	}
	return whole(v) + " µs"
}

// counted returns a number with a noun in the singular or plural.
func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return whole(float64(n)) + " " + noun + "s"
}
