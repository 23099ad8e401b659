package cli

import (
	"bufio"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// painted matches a result of Paint. Its groups are the color and the text.
var painted = regexp.MustCompile(`(?s)^\x1b\[([12]|3[1-4])m(.*)\x1b\[0m$`)

// Table prints rows. A person gets aligned columns under a heading. A pipe gets
// the cells separated by tabs, without a heading and without holding the rows
// in memory.
type Table struct {
	app  *App
	out  *bufio.Writer
	rows [][]string // the heading and the rows; nil for a pipe
}

// Table starts a table on standard output. Flush ends it.
func (a *App) Table(heading ...string) *Table {
	t := &Table{app: a, out: bufio.NewWriter(a.Stdout)}
	if a.Pretty() {
		t.rows = [][]string{nil}
		for _, title := range heading {
			t.rows[0] = append(t.rows[0], a.Paint(Bold, title))
		}
	}
	return t
}

// Row adds a row with one cell per column. A cell may be painted as a whole.
// Stored data must pass through Printable or Preview first; for a person, Row
// also quotes what else has control characters.
func (t *Table) Row(cells ...any) {
	row := make([]string, len(cells))
	for i, cell := range cells {
		row[i] = fmt.Sprint(cell)
	}
	if t.rows == nil {
		fmt.Fprintln(t.out, strings.Join(row, "\t"))
		return
	}
	for i, cell := range row {
		if match := painted.FindStringSubmatch(cell); match != nil {
			row[i] = t.app.Paint(Color(match[1]), Printable(match[2]))
		} else {
			row[i] = Printable(cell)
		}
	}
	t.rows = append(t.rows, row)
}

// Flush writes the table. One without rows prints nothing.
func (t *Table) Flush() error {
	if len(t.rows) < 2 {
		return t.out.Flush()
	}
	widths := map[int]int{}
	for _, row := range t.rows {
		for i, cell := range row {
			widths[i] = max(widths[i], visibleWidth(cell))
		}
	}
	for _, row := range t.rows {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(cell + strings.Repeat(" ", widths[i]-visibleWidth(cell)+2))
		}
		fmt.Fprintln(t.out, strings.TrimRight(line.String(), " "))
	}
	return t.out.Flush()
}

func visibleWidth(cell string) int {
	return utf8.RuneCountInString(painted.ReplaceAllString(cell, "$2"))
}
