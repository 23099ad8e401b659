package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// report collects the outcomes of all rounds.
type report struct {
	scenarios []*scenario
	products  []product // the first is the witan under test
	outcomes  map[series][]outcome
}

// series is the trials of one scenario and product.
type series struct {
	scenario *scenario
	product  product
}

func newReport(scenarios []*scenario, products []product) *report {
	return &report{scenarios: scenarios, products: products, outcomes: map[series][]outcome{}}
}

func (r *report) add(s *scenario, p product, found outcome) {
	key := series{s, p}
	r.outcomes[key] = append(r.outcomes[key], found)
}

// figures returns one figure of each round, in ascending order.
func (r *report) figures(s *scenario, p product, of func(outcome) float64) []float64 {
	var values []float64
	for _, found := range r.outcomes[series{s, p}] {
		values = append(values, of(found))
	}
	slices.Sort(values)
	return values
}

// stalls returns the stalls of a row in milliseconds, in ascending order.
func (r *report) stalls(s *scenario, p product, of *probe) []float64 {
	return r.figures(s, p, func(o outcome) float64 { return o.stalls[of.on(p.kind)].Seconds() * 1000 })
}

func (r *report) markdown() string {
	header := []string{"median (maximum)", "client"}
	for _, p := range r.products {
		header = append(header, p.name)
	}
	header = append(header, "witan/etcd", "wanted")
	var table strings.Builder
	table.WriteString(tableRow(header))
	table.WriteString("|---|---|" + strings.Repeat("---:|", len(header)-2) + "\n")
	for _, s := range r.scenarios {
		label := s.label
		for _, measured := range s.rows {
			table.WriteString(r.stallRow(s, label, measured))
			label = ""
		}
		table.WriteString(r.factRow(s, "Raft terms used", "", func(o outcome) float64 { return float64(o.terms) }))
		if s.resident > 0 {
			table.WriteString(r.factRow(s, "the leader's resident memory", " MiB", func(o outcome) float64 { return float64(o.memory.RSS >> 20) }))
			table.WriteString(r.factRow(s, "its anonymous part", " MiB", func(o outcome) float64 { return float64(o.memory.Anon >> 20) }))
		}
	}
	return table.String()
}

func (r *report) stallRow(s *scenario, label string, measured row) string {
	cells := []string{label, measured.probe.label}
	var etcd []float64
	for _, p := range r.products {
		stalls := r.stalls(s, p, measured.probe)
		cells = append(cells, summary(stalls, " ms"))
		if p.kind != procs.Witan {
			etcd = stalls
		}
	}
	var ratioCell, wantedCell string
	if measured.wanted > 0 {
		wantedCell = fmt.Sprint("at most ", measured.wanted)
	}
	witan := r.stalls(s, r.products[0], measured.probe)
	if len(witan) > 0 && len(etcd) > 0 {
		ratio := median(witan) / median(etcd)
		ratioCell = fmt.Sprintf("%.2f", ratio)
		if measured.wanted > 0 && ratio > measured.wanted {
			wantedCell += ", **missed**"
		}
	}
	return tableRow(append(cells, ratioCell, wantedCell))
}

// factRow returns a row that is not compared with etcd.
func (r *report) factRow(s *scenario, label, unit string, of func(outcome) float64) string {
	cells := []string{"", "*" + label + "*"}
	for _, p := range r.products {
		cells = append(cells, summary(r.figures(s, p, of), unit))
	}
	return tableRow(append(cells, "", ""))
}

func tableRow(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// summary formats the median and the maximum of sorted values.
func summary(sorted []float64, unit string) string {
	if len(sorted) == 0 {
		return "none"
	}
	whole := func(v float64) string { return humanize.Comma(int64(v + 0.5)) }
	return fmt.Sprintf("%s%s (%s)", whole(median(sorted)), unit, whole(slices.Max(sorted)))
}

func median(sorted []float64) float64 {
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
