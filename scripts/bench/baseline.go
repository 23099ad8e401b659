package main

import "slices"

// baseline is what a row of --uses, --archive or --usage is compared with. It has a cluster of its own,
// and takes turns with the row's.
type baseline struct {
	server string     // baselineName, etcdName or natsName
	label  string     // like that of a workload
	sizes  parameters // those that are not 0 replace the row's
	most   float64    // the highest ratio of the costs that meets the target; 0 = no target

	prepare preparation // nil = the row's
	measure measurement // nil = the row's
}

// on returns w as it runs on a server: its baseline, unless that server is witan.
func (w workload) on(server string) workload {
	b := w.baseline
	if b == nil || server == witanName {
		return w
	}
	w.label, w.parameters = b.label, w.replacedBy(b.sizes)
	if b.prepare != nil {
		w.prepare = b.prepare
	}
	if b.measure != nil {
		w.measure = b.measure
	}
	return w
}

// productsFor returns the products that take turns in w.
func (s *session) productsFor(w workload) []product {
	if !s.uses && !s.archive && !s.usage {
		return s.products
	}
	witan := s.products[len(s.products)-1] // the order is that of usesServers
	switch {
	case w.baseline == nil:
		return []product{witan}
	case w.baseline.server != baselineName:
		return []product{s.products[slices.Index(s.servers, w.baseline.server)], witan}
	}
	same := witan
	same.name = baselineName
	return []product{same, witan}
}

// baselineTables returns the table of the rows that have a baseline, and that of the others.
func (r report) baselineTables() []*table {
	compared := &table{header: []string{"measurement", "baseline", "baseline's cost", "cost", "cost ratio", "per second", "throughput ratio", "p50", "p50 ratio"}}
	alone := &table{header: []string{"measurement", "measured"}}
	for _, w := range r.options.selected() {
		own := func(figure func(sample) float64) []float64 { return r.figures(w.name, witanName, figure) }
		if len(own(costOf)) == 0 {
			continue
		}
		if w.baseline == nil {
			alone.add(w.title(), withRange(spreadOf(own(costOf)), w.format))
			continue
		}
		base := func(figure func(sample) float64) []float64 { return r.figures(w.name, w.baseline.server, figure) }
		costs := ratioOf(own(costOf), base(costOf))
		row := []string{w.title(), w.on(w.baseline.server).title(), w.format(spreadOf(base(costOf)).Median), w.format(spreadOf(own(costOf)).Median),
			marked(withRange(costs, ratio), costs.Median > w.baseline.most && w.baseline.most > 0)}
		if rate := spreadOf(own(rateOf)).Median; rate > 0 {
			rates := ratioOf(own(rateOf), base(rateOf))
			row = append(row, whole(rate), marked(withRange(rates, ratio), w.baseline.server == etcdName && rates.Median < 1),
				inMicroseconds(spreadOf(own(p50Of)).Median), withRange(ratioOf(own(p50Of), base(p50Of)), ratio))
		}
		compared.add(append(row, make([]string, len(compared.header)-len(row))...)...)
	}
	if !r.options.uses {
		alone = r.taskTable()
	}
	return slices.DeleteFunc([]*table{compared, alone}, func(t *table) bool { return len(t.rows) == 0 })
}
