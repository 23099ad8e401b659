package main

import (
	"fmt"
	"slices"
)

// mostPerPut is the highest ratio that is wanted between the CPU time of a use and that of as many plain PUTs.
const mostPerPut = 1.5

// baseline is what a row of --uses is compared with. It has a cluster of its own, and takes turns with the row's.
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

// usesWorkloads returns the rows of --uses, in the order in which they run. The rows of a series have
// their baselines on the same server.
func usesWorkloads() []workload {
	return slices.Concat(cycleWorkloads(), natsWorkloads(),
		crowdWorkloads("lock", "release", "{waiters} on a lock", joinLock),
		crowdWorkloads("queue", "new job", "{waiters} on a queue", joinQueue),
		claimWorkloads(), contendedWorkloads())
}

// cycleWorkloads returns the rows that compare a use with plain PUTs.
func cycleWorkloads() (list []workload) {
	for _, size := range []struct {
		suffix               string
		members, connections int
	}{{"-lone", 1, 1}, {"", 1, usualConnections}, {"-three", 3, usualConnections}} {
		row := func(name, label string, puts int, s step) workload {
			return workload{name: name + size.suffix, label: label + ", {connections}", series: fmt.Sprint("cycles-", size.members),
				parameters: parameters{members: size.members, connections: size.connections, keys: 10_000, valueSize: 64},
				prepare:    fill(put(keyPath)), measure: loop(s),
				baseline: &baseline{server: baselineName, label: counted(puts, "PUT"), most: mostPerPut, measure: loop(plainPuts(puts))}}
		}
		list = append(list, row("lock", "take and release a free lock", 2, passFreeLock), row("job", "add, claim and finish a job", 3, passOneJob))
	}
	return list
}

// natsWorkloads returns the rows that compare a job with a job in NATS JetStream.
func natsWorkloads() []workload {
	row := func(name, how string, m measurement, b baseline) workload {
		b.server = natsName
		return workload{name: name, label: "a job, " + how + ", {connections}", series: natsName,
			parameters: parameters{members: 3, connections: usualConnections, valueSize: 64}, measure: m, baseline: &b}
	}
	inBatches, batches := fmt.Sprint("in batches of ", jobsAtOnce), perJob(jobsAtOnce, loop(passJobBatch))
	return []workload{
		row("nats-single", "single", loop(passOneJob), baseline{label: "NATS, single", measure: natsJobs(1)}),
		row("nats-target", inBatches, batches, baseline{label: "NATS, single", measure: natsJobs(1), most: 1}),
		row("nats-batch", inBatches, batches, baseline{label: "NATS, " + inBatches, measure: natsJobs(jobsAtOnce)}),
	}
}

// crowdWorkloads returns the rows of many requests that wait for one lock or queue.
func crowdWorkloads(name, cause, waiters string, join joining) []workload {
	many := parameters{members: 1, watchers: 10_000, valueSize: 64}
	few := &baseline{server: baselineName, label: "{waiters}", sizes: parameters{watchers: 10}}
	return []workload{
		{name: name + "-answers", label: "answers to one " + cause + ", " + waiters, series: name + "-crowd", parameters: many,
			prepare: gather(join, longTTL), measure: measureAnswers, baseline: few, unit: whole},
		{name: name + "-handover", label: "hand-over, " + waiters, series: name + "-crowd", parameters: many,
			prepare: gather(join, longTTL), measure: measureHandOver, baseline: few},
		{name: name + "-memory", label: "memory for each of " + waiters, parameters: many, measure: measureCrowdMemory(join), unit: inBytes},
		{name: name + "-idle", label: "share of a core for " + waiters + ", with the default TTL", parameters: many,
			prepare: gather(join, ""), measure: measureIdleCrowd, unit: inPercent},
	}
}

// claimWorkloads returns the rows of claims in a large queue.
func claimWorkloads() []workload {
	row := func(state string, prepare preparation) workload {
		return workload{name: "claim-" + state, label: "claim, {jobs} " + state, parameters: parameters{members: 1, jobs: 1_000_000, valueSize: 64},
			prepare: prepare, measure: measureClaims, baseline: &baseline{server: baselineName, label: "{jobs}", sizes: parameters{jobs: 1000}}}
	}
	return []workload{row("waiting", restoreWaitingJobs), row("delayed", restoreDelayedJobs), row("finished", finishJobs)}
}

// contendedWorkloads returns the rows that compare the lock with etcd's.
func contendedWorkloads() []workload {
	row := func(name string, contenders int) workload {
		return workload{name: name, label: "lock and release one name, {contenders}", series: "contended",
			parameters: parameters{members: 1, connections: contenders}, measure: measureContended,
			baseline: &baseline{server: etcdName, label: "etcd's Lock", most: 1, measure: measureContendedV3}}
	}
	return []workload{row("contended-lone", 1), row("contended", 100)}
}

// usesServers returns the servers whose binaries the selected rows of --uses need.
func (o options) usesServers() (names []string) {
	for _, name := range []string{etcdName, natsName} {
		if slices.ContainsFunc(o.selected(), func(w workload) bool { return w.baseline != nil && w.baseline.server == name }) {
			names = append(names, name)
		}
	}
	return append(names, witanName)
}

// productsFor returns the products that take turns in w.
func (s *session) productsFor(w workload) []product {
	if !s.uses {
		return s.products
	}
	witan := s.products[len(s.products)-1] // the order is that of usesServers
	switch {
	case w.baseline == nil:
		return []product{witan}
	case w.baseline.server != baselineName:
		return []product{s.products[slices.Index(s.servers, w.baseline.server)], witan}
	}
	return []product{{name: baselineName, binary: witan.binary}, witan}
}

// usesTables returns the table of the rows that have a baseline, and that of the others.
func (r report) usesTables() []*table {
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
	return slices.DeleteFunc([]*table{compared, alone}, func(t *table) bool { return len(t.rows) == 0 })
}
