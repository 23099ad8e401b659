package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
)

// report formats the results of a run.
type report struct {
	options options
	host    host
	samples []sample
}

// text prints the report as plain text.
func (r report) text(w io.Writer) error {
	for _, line := range append(r.host.facts(), r.facts()...) {
		fmt.Fprintf(w, "%-8s %s\n", line[0], line[1])
	}
	for _, t := range r.tables() {
		fmt.Fprintln(w)
		if err := t.text(w); err != nil {
			return err
		}
	}
	return nil
}

func (r report) tables() []*table {
	switch {
	case r.options.sizing:
		return r.sizingTables()
	case r.options.replacing:
		return []*table{r.replaceTable()}
	case r.options.everyday:
		return []*table{r.everydayTable()}
	case r.options.typical:
		return []*table{r.typicalTable()}
	case r.options.dns:
		return r.dnsTables()
	case r.options.uses, r.options.archive, r.options.usage:
		return r.baselineTables()
	case r.options.auth:
		return []*table{r.authTable()}
	}
	return []*table{r.comparison()}
}

// title returns the name under which a server is shown. The other witan goes by its version, if
// that tells it apart.
func (r report) title(server string) string {
	version, _, _ := strings.Cut(r.host.Versions[server], ",")
	if server != otherName || version == "unreleased" || strings.HasPrefix(r.host.Versions[witanName], version) {
		return server
	}
	return version
}

// facts describes the machine in pairs of name and value.
func (h host) facts() [][2]string {
	return [][2]string{
		{"machine", fmt.Sprintf("%d cores, %s, Linux %s", h.Cores, h.CPU, h.Kernel)},
		{"disk", fmt.Sprintf("append of 512 bytes with fsync: median %.0f µs, p99 %.0f µs", h.Fsync.P50, h.Fsync.P99)},
	}
}

// facts returns the other conditions of the run as pairs of name and value.
func (r report) facts() (facts [][2]string) {
	h, o := r.host, r.options
	for _, name := range o.servers {
		facts = append(facts, [2]string{name, h.Versions[name]})
	}
	rounds := "a single run"
	if slices.ContainsFunc(o.selected(), func(w workload) bool { return !w.once }) {
		rounds = fmt.Sprintf("%s of %v", counted(o.rounds, "round"), o.duration)
	}
	facts = append(facts, [2]string{"bench", fmt.Sprintf("commit %s; %s; %s", h.Commit, rounds, counted(o.groups, "key group"))})
	var others, stolen []float64
	for _, s := range r.samples {
		if s.Rate > 0 && s.Replacement == nil {
			others, stolen = append(others, s.Others), append(stolen, s.Stolen)
		}
	}
	if len(others) > 0 {
		facts = append(facts, [2]string{"noise",
			"other processes " + withRange(spreadOf(others), percent) + ", steal time " + withRange(spreadOf(stolen), percent)})
	}
	return facts
}

// figures returns one figure of each round of a workload on a server.
func (r report) figures(workload, server string, figure func(sample) float64) (list []float64) {
	for _, s := range r.samples {
		if s.Workload == workload && s.Server == server {
			list = append(list, figure(s))
		}
	}
	return list
}

func costOf(s sample) float64 { return s.Cost }
func rateOf(s sample) float64 { return s.Rate }
func anonOf(s sample) float64 { return s.Anon }
func p50Of(s sample) float64  { return s.P50 }
func p90Of(s sample) float64  { return cmp.Or(s.P90, math.NaN()) }

// comparison returns the table with a row for each workload that all servers have finished. Ratios
// are to the first of etcd, the other witan and witan that was measured.
func (r report) comparison() *table {
	servers := slices.DeleteFunc([]string{etcdName, otherName, witanName}, func(name string) bool {
		return !slices.Contains(r.options.servers, name)
	})
	base, last := servers[0], servers[len(servers)-1]
	t := &table{header: []string{"measurement"}}
	for _, name := range servers {
		t.header = append(t.header, r.title(name))
	}
	for _, name := range servers[1:] {
		t.header = append(t.header, r.title(name)+"/"+r.title(base))
	}
	t.header = append(t.header, r.title(last)+" per second")
	if last != base {
		t.header = append(t.header, "throughput ratio", "p50 ratio")
	}
	for _, w := range r.options.selected() {
		if row := r.row(w, servers); row != nil {
			t.add(append(row, make([]string, len(t.header)-len(row))...)...)
		}
	}
	return t
}

// row returns the cells of w up to the last that has a figure, or nil if a server has no samples.
func (r report) row(w workload, servers []string) []string {
	base, last := servers[0], servers[len(servers)-1]
	compare := func(server string, figure func(sample) float64) spread {
		return ratioOf(r.figures(w.name, server, figure), r.figures(w.name, base, figure))
	}
	row := []string{w.title()}
	for _, name := range servers {
		if len(r.figures(w.name, name, costOf)) == 0 {
			return nil
		}
		row = append(row, r.cost(w, name))
	}
	for _, name := range servers[1:] {
		if cost := compare(name, costOf); name == last {
			row = append(row, marked(withRange(cost, ratio), cost.Median > 1))
		} else {
			row = append(row, ratio(cost.Median))
		}
	}
	perSecond := spreadOf(r.figures(w.name, last, rateOf)).Median
	if perSecond == 0 {
		return row
	}
	row = append(row, whole(perSecond))
	if last == base {
		return row
	}
	rate, p50 := compare(last, rateOf), compare(last, p50Of)
	return append(row, marked(withRange(rate, ratio), rate.Median < 1), marked(withRange(p50, ratio), p50.Median > 1))
}

// cost formats the median cost of w on a server. Resident memory comes with its anonymous part.
func (r report) cost(w workload, server string) string {
	text := w.format(spreadOf(r.figures(w.name, server, costOf)).Median)
	if anon := spreadOf(r.figures(w.name, server, anonOf)).Median; anon > 0 {
		text += " (" + inBytes(anon) + " anonymous)"
	}
	return text
}

// format formats a cost of w.
func (w workload) format(cost float64) string {
	if w.unit == nil {
		return inMicroseconds(cost)
	}
	return w.unit(cost)
}

// marked returns text, in bold if it shows a loss.
func marked(text string, loss bool) string {
	if loss {
		return "**" + text + "**"
	}
	return text
}
