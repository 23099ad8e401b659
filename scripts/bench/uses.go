package main

import (
	"fmt"
	"slices"
)

// mostPerPut is the highest ratio that is wanted between the CPU time of a use and that of as many plain PUTs.
const mostPerPut = 1.5

// usesWorkloads returns the rows of --uses, in the order in which they run. The rows of a series have
// their baselines on the same server.
func usesWorkloads() []workload {
	return slices.Concat(cycleWorkloads(), natsWorkloads(),
		crowdWorkloads("lock", "release", "{waiters} on a lock", joinLock),
		crowdWorkloads("queue", "new job", "{waiters} on a queue", joinQueue),
		claimWorkloads(), contendedWorkloads(), settingsPutWorkloads(), settingsWorkloads())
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
