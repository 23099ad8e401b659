package main

import (
	"context"
	"fmt"
	"sync/atomic"
)

// sizingValueSize is the size of the values in the stores of --sizing, in bytes.
const sizingValueSize = 100

func sizingMembers() []int { return []int{1, 3, 5, 7} }

// sizingWorkloads returns the workloads of --sizing: a series for each number of keys in one
// member, then one for each number of members. A workload's name is that of its series and its own.
func sizingWorkloads(sizes []int) (list []workload) {
	add := func(series string, p parameters, steps ...workload) {
		for _, w := range steps {
			w.name, w.series = series+" "+w.name, series
			w.parameters = p.replacedBy(w.parameters)
			list = append(list, w)
		}
	}
	for _, n := range sizes {
		add(counted(n, "key"), parameters{members: 1, connections: usualConnections, keys: n, valueSize: sizingValueSize},
			workload{name: "restore", measure: measureRestore, once: true},
			workload{name: "get", prepare: warmCaches, measure: load(get(keyPath))},
			workload{name: "list", measure: load(get(listPath))},
			workload{name: "put", measure: load(put(keyPath))},
			workload{name: "anon", measure: measureAnonMemory, once: true},
			workload{name: "memory", measure: measureMemory, once: true},
			workload{name: "disk", measure: measureDiskSpace, once: true},
			workload{name: "restart", measure: measureRestart})
	}
	for _, n := range sizingMembers() {
		add(counted(n, "member"), parameters{members: n, connections: usualConnections, keys: 10_000, valueSize: sizingValueSize},
			workload{name: "put", prepare: fill(put(keyPath)), measure: load(put(keyPath))},
			workload{name: "put-lone", parameters: parameters{connections: 1}, measure: load(put(keyPath))},
			workload{name: "quorum-get", measure: load(get(keyPath + "?quorum=true"))})
	}
	return list
}

// warmCaches reads up to 100,000 keys once, so that a store that fits the caches is measured there.
func warmCaches(ctx context.Context, t *target, p parameters) error {
	var last atomic.Uint64
	return t.sendAll(ctx, usualConnections, get(keyPath), 0, func(int) picker { return countUp(&last, uint64(min(p.keys, 100_000))) })
}

// sizingColumn is one figure of a workload in each series.
type sizingColumn struct {
	title, workload string
	figure          func(sample) float64
	format          func(float64) string
}

// sizingTables returns the tables by keys and by members.
func (r report) sizingTables() []*table {
	busiest := func(s sample) float64 { return s.Busiest }
	return []*table{
		r.sizingTable("key", r.options.sizes, []sizingColumn{
			{"GET", "get", costOf, inMicroseconds},
			{"PUT", "put", costOf, inMicroseconds},
			{fmt.Sprint("list ", listedKeys, " keys"), "list", costOf, inMicroseconds},
			{"memory", "anon", costOf, inBytes},
			{"with mapped files", "memory", costOf, inBytes},
			{"disk", "disk", costOf, inBytes},
			{"restart", "restart", costOf, inSeconds},
			{"restore", "restore", costOf, inSeconds},
		}),
		r.sizingTable("member", sizingMembers(), []sizingColumn{
			{"PUT, all members", "put", costOf, inMicroseconds},
			{"PUT, busiest member", "put", busiest, inMicroseconds},
			{"PUTs per second", "put", rateOf, whole},
			{"p50 of a lone PUT", "put-lone", p50Of, inMicroseconds},
			{"quorum GET, all members", "quorum-get", costOf, inMicroseconds},
		}),
	}
}

// sizingTable returns a table with a row for each size, which is a number of the noun.
func (r report) sizingTable(noun string, sizes []int, columns []sizingColumn) *table {
	t := &table{header: []string{noun + "s"}}
	for _, c := range columns {
		t.header = append(t.header, c.title)
	}
	for _, n := range sizes {
		row := []string{whole(float64(n))}
		for _, c := range columns {
			row = append(row, c.format(spreadOf(r.figures(counted(n, noun)+" "+c.workload, witanName, c.figure)).Median))
		}
		t.add(row...)
	}
	return t
}
