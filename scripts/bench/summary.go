package main

import (
	"fmt"
	"math"
)

// summary returns one table with a row for each measurement. Its cost is the server CPU per request
// or event, unless the row names another. The baseline is etcd if it was measured, else the other
// witan. The open loop and the reads of scale have only their own tables.
func (r report) summary() *table {
	base := etcdName
	if _, measured := r.host.Versions[etcdName]; !measured && r.options.against != "" {
		base = otherName
	}
	t := &table{
		title:  "Summary: ratios are witan/" + base + ", and ** marks a loss",
		header: []string{"measurement", base, witanName, "cost ratio", "witan per second", "throughput ratio", "p50 ratio"},
	}
	r.summarizeLoads(t, base)
	r.summarizeFootprint(t, base)
	return t
}

func (r report) summarizeLoads(t *table, base string) {
	load := figures[loadSample]{cost: loadCPU, unit: inMicroseconds, rate: loadRate, p50: func(s loadSample) float64 { return s.P50 }}
	for _, w := range workloads() {
		for _, u := range r.options.setups(w) {
			for _, n := range r.options.connectionsFor(u) {
				load.addRow(t, base, w.name+", "+counted(n, "connection")+r.unlikeBase(u), filter(r.found.loads, func(s loadSample) bool {
					return s.Workload == w.name && s.Connections == n && s.setup == u
				}))
			}
		}
	}
	watch := figures[watchSample]{
		cost: watchCPU, unit: inMicroseconds,
		rate: func(s watchSample) float64 { return s.Rate },
		p50:  func(s watchSample) float64 { return s.P50 },
	}
	for _, k := range fanOuts() {
		for _, n := range r.options.watchers {
			watch.addRow(t, base, k.name+", "+counted(n, "watcher"), filter(r.found.watches, func(s watchSample) bool {
				return s.Workload == k.name && s.Watchers == n
			}))
		}
	}
}

func (r report) summarizeFootprint(t *table, base string) {
	figures[watcherSample]{cost: watcherSample.perWatcher, unit: inKibibytes}.addRow(t, base, "memory of an idle long poll", r.found.watchers)
	idleRSS := func(s idleSample) float64 { return float64(s.Memory.RSS) }
	figures[idleSample]{cost: idleRSS, unit: inMebibytes}.addRow(t, base, "memory of an idle member", r.found.idle)
	figures[idleSample]{cost: idleCPU, unit: inPercent}.addRow(t, base, "CPU of an idle member, share of a core", r.found.idle)

	size := r.options.startValueSize
	full := figures[fullSample]{cost: func(s fullSample) float64 { return float64(s.Memory.RSS) }, unit: inMebibytes}
	start := figures[startSample]{cost: startRead, unit: inMilliseconds}
	for _, n := range r.options.startKeys {
		data := counted(n, "key") + " of " + counted(size, "byte")
		full.addRow(t, base, "memory after writing "+data, filter(r.found.full, func(s fullSample) bool {
			return s.Keys == n && s.ValueSize == size
		}))
		start.addRow(t, base, "from kill -9 to a quorum read, "+data, filter(r.found.starts, func(s startSample) bool {
			return s.Workload == startLoaded && s.Keys == n
		}))
	}
}

// figures says what the summary shows of one kind of sample.
type figures[T interface{ server() string }] struct {
	cost      func(T) float64 // lower is better
	unit      func(float64) string
	rate, p50 func(T) float64 // both nil if the samples are not of a load
}

// addRow adds the row of one measurement, unless it has no samples.
func (f figures[T]) addRow(t *table, base, label string, list []T) {
	if len(list) == 0 {
		return
	}
	of := func(server string, figure func(T) float64) []float64 {
		return each(filter(list, func(s T) bool { return s.server() == server }), figure)
	}
	median := func(server string, figure func(T) float64, format func(float64) string) string {
		if v := spreadOf(of(server, figure)).Median; !math.IsNaN(v) {
			return format(v)
		}
		return "–"
	}
	compare := func(figure func(T) float64) spread { return ratioOf(of(witanName, figure), of(base, figure)) }

	cost := compare(f.cost)
	row := []string{label, median(base, f.cost, f.unit), median(witanName, f.cost, f.unit), marked(cost, cost.Median > 1)}
	if f.rate == nil {
		t.add(append(row, "", "", "")...)
		return
	}
	rate, p50 := compare(f.rate), compare(f.p50)
	t.add(append(row, median(witanName, f.rate, whole), marked(rate, rate.Median < 1), marked(p50, p50.Median > 1))...)
}

// marked shows a ratio with its range, in bold if it is a loss.
func marked(s spread, loss bool) string {
	if loss {
		return "**" + withRange(s, ratio) + "**"
	}
	return withRange(s, ratio)
}

func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%s %ss", whole(float64(n)), noun)
}
