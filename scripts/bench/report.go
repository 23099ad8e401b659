package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
)

// reportFile is the page whose result --write replaces. The result stands between the two marks.
const (
	reportFile  = "docs/performance.md"
	resultBegin = "<!-- begin result: written by the command below -->\n"
	resultEnd   = "<!-- end result -->\n"
)

// report formats the results of a run.
type report struct {
	options options
	host    host
	found   samples
}

// text prints the report as plain text.
func (r report) text(w io.Writer) error {
	for _, line := range r.facts() {
		fmt.Fprintf(w, "%-12s %s\n", line[0], line[1])
	}
	for _, t := range append(r.tables(), r.summary()) {
		if len(t.rows) == 0 {
			continue
		}
		if err := t.text(w); err != nil {
			return err
		}
	}
	return nil
}

// facts returns the conditions of the run as pairs of name and value.
func (r report) facts() [][2]string {
	h := r.host
	facts := [][2]string{
		{"machine", fmt.Sprintf("%d cores, %s, Linux %s", h.Cores, h.CPU, h.Kernel)},
		{"disk", fmt.Sprintf("append of 512 bytes with fsync: median %.0f µs, p99 %.0f µs", h.Fsync.P50, h.Fsync.P99)},
	}
	for _, name := range []string{etcdName, otherName, witanName} {
		if version, ok := h.Versions[name]; ok {
			facts = append(facts, [2]string{name, version})
		}
	}
	b := r.options.base()
	facts = append(facts,
		[2]string{"bench", fmt.Sprintf("commit %s, %s", h.Commit, h.Go)},
		[2]string{"defaults", fmt.Sprintf("members: %d, key groups: %d, values: %d bytes",
			b.Members, b.Groups, b.ValueSize)})
	if len(r.costs()) > 0 {
		facts = append(facts, [2]string{"noise", r.noise()})
	}
	return facts
}

// costs returns the CPU usage of all samples that record it.
func (r report) costs() (list []costs) {
	for _, s := range r.found.loads {
		list = append(list, s.costs)
	}
	for _, s := range r.found.open {
		list = append(list, s.costs)
	}
	for _, s := range r.found.watches {
		list = append(list, s.costs)
	}
	for _, s := range r.found.scales {
		list = append(list, s.costs)
	}
	return list
}

// noise describes the unrelated load on the machine.
func (r report) noise() string {
	others := spreadOf(each(r.costs(), func(c costs) float64 { return c.Others }))
	stolen := spreadOf(each(r.costs(), func(c costs) float64 { return c.Stolen }))
	return "other processes " + withRange(others, percent) + ", steal time " + withRange(stolen, percent)
}

// filter returns the elements of list for which keep is true.
func filter[T any](list []T, keep func(T) bool) []T {
	var kept []T
	for _, e := range list {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

// each applies figure to every element.
func each[T any](list []T, figure func(T) float64) []float64 {
	figures := make([]float64, len(list))
	for i, e := range list {
		figures[i] = figure(e)
	}
	return figures
}

// splitPage returns the text of the page at path before and after its result, marks included.
func splitPage(path string) (before, after string, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", "", err
	}
	before, rest, _ := strings.Cut(string(text), resultBegin)
	_, after, found := strings.Cut(rest, resultEnd)
	if !found {
		return "", "", fmt.Errorf("%s lacks the lines %q and %q", path, resultBegin, resultEnd)
	}
	return before + resultBegin, resultEnd + after, nil
}

// writeFile replaces the result in the page at path with the summary, the command and the facts.
func (r report) writeFile(path string) error {
	before, after, err := splitPage(path)
	if err != nil {
		return err
	}
	b := bytes.NewBufferString(before + "\n")
	r.summary().markdown(b)
	fmt.Fprintf(b, "\n```sh\n%s\n```\n\n", r.command())
	for _, line := range r.facts() {
		fmt.Fprintf(b, "- %s: %s\n", line[0], line[1])
	}
	b.WriteString("\n" + after)
	return os.WriteFile(path, b.Bytes(), 0o644)
}

// command returns the command line that repeats this run.
func (r report) command() string {
	return fmt.Sprintf("make bench ARGS=%q", strings.Join(r.options.args, " "))
}
