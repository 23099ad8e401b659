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
	title  string
	header []string
	rows   [][]string
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// text prints the table as plain text.
func (t *table) text(w io.Writer) error {
	fmt.Fprintf(w, "\n%s\n", strings.ReplaceAll(t.title, "`", ""))
	tabs := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	for _, row := range append([][]string{t.header}, t.rows...) {
		fmt.Fprintln(tabs, "  "+strings.Join(row, "\t"))
	}
	return tabs.Flush()
}

// markdown prints the table as Markdown, without its title. All columns but the first are figures.
func (t *table) markdown(w io.Writer) {
	line := func(row []string) { fmt.Fprintf(w, "| %s |\n", strings.Join(row, " | ")) }
	line(t.header)
	fmt.Fprintf(w, "|---|%s\n", strings.Repeat("---:|", len(t.header)-1))
	for _, row := range t.rows {
		line(row)
	}
}

// onlyMedian shows a median without its range.
func onlyMedian(s spread, format func(float64) string) string { return format(s.Median) }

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

func ratio(v float64) string { return decimals(2)(v) }

func percent(v float64) string { return decimals(0)(100*v) + " %" }

func kibibytes(bytes float64) string { return decimals(1)(bytes / (1 << 10)) }
func mebibytes(bytes float64) string { return decimals(0)(bytes / (1 << 20)) }

// Formats that name their unit.
func inKibibytes(bytes float64) string { return kibibytes(bytes) + " KiB" }
func inMebibytes(bytes float64) string { return mebibytes(bytes) + " MiB" }
func inMilliseconds(v float64) string  { return whole(v) + " ms" }
func inMicroseconds(v float64) string  { return whole(v) + " µs" }
func inPercent(v float64) string       { return decimals(1)(v) + " %" }
