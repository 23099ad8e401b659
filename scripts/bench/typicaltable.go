package main

import "math"

// typicalTable returns the table of --typical, with a column for each server and the ratio of the first to the last.
func (r report) typicalTable() *table {
	t := &table{header: []string{""}}
	var servers []string
	for _, name := range []string{witanName, otherName, etcdName} {
		if len(r.figures(typicalName, name, costOf)) > 0 {
			servers, t.header = append(servers, name), append(t.header, r.title(name))
		}
	}
	compared := len(servers) > 1
	if compared {
		t.header = append(t.header, t.header[1]+"/"+t.header[len(servers)])
	}
	for _, c := range []taskColumn{
		{"CPU of all members, share of a core", costOf, inPercent},
		{"syncs a second, per member", func(s sample) float64 { return s.Syncs }, decimals(1)},
		{"written a second, per member", func(s sample) float64 { return s.Written }, inBytes},
		{"resident memory per member", func(s sample) float64 { return s.RSS }, inBytes},
		{"anonymous memory per member", anonOf, inBytes},
		{"from a put to its watcher, p50", p50Of, inMicroseconds},
		{"from a put to its watcher, p90", p90Of, inMicroseconds},
	} {
		row := []string{c.title}
		for _, name := range servers {
			row = append(row, c.format(spreadOf(r.figures(typicalName, name, c.figure)).Median))
		}
		if compared {
			times := ratioOf(r.figures(typicalName, servers[0], c.figure), r.figures(typicalName, servers[len(servers)-1], c.figure))
			row = append(row, marked(withRange(times, ratio), times.Median > 1))
		}
		t.add(row...)
	}
	t.add(r.typicalP99Row(servers)...)
	return t
}

// typicalP99Row returns the p99 of all rounds together, because a single round has too few puts.
func (r report) typicalP99Row(servers []string) []string {
	row := []string{"from a put to its watcher, p99"}
	var figures []float64
	for _, name := range servers {
		all := newHistogram()
		for _, s := range r.samples {
			if s.Server == name && s.delays != nil {
				all.Merge(s.delays.Histogram)
			}
		}
		p99 := math.NaN()
		cell := whole(float64(all.TotalCount())) + " of the " + whole(eventsForP99) + " puts needed"
		if all.TotalCount() >= eventsForP99 {
			p99 = microseconds(all.quantile(0.99))
			cell = inMicroseconds(p99)
		}
		row = append(row, cell)
		figures = append(figures, p99)
	}
	if len(servers) > 1 {
		times := figures[0] / figures[len(figures)-1]
		row = append(row, marked(ratio(times), times > 1))
	}
	return row
}
