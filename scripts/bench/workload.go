package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"
)

// workload is one row of the table.
type workload struct {
	name  string // for --workloads
	label string // for the table; {keys} and the like stand for the parameters
	// series names the running servers that a workload shares with its neighbours.
	// With "" it has servers of its own.
	series string
	parameters

	prepare preparation // called once for each server; may be nil
	measure measurement
	once    bool                 // there is only one round
	unit    func(float64) string // formats the cost; nil for µs

	baseline *baseline // may be nil
}

type (
	// preparation stores what a workload needs and t does not have yet.
	preparation func(ctx context.Context, t *target, p parameters) error
	// measurement measures one server for one round.
	measurement func(ctx context.Context, t *target, u turn) (sample, error)
)

// parameters are the sizes of a workload. One that it does not use is 0.
type parameters struct {
	members, connections, watchers int
	callers                        int           // of gRPC, who share the connections
	keys, valueSize                int           // valueSize in bytes
	jobs                           int           // that have gone through the queue
	updates                        time.Duration // for which the keys have been overwritten
	volume                         int           // bytes to store
}

// listPath is a directory that is listed.
const listPath = "/list"

// firstIndex is that of the first write to a new cluster of one member. etcd's history has 1,000 events.
const firstIndex = "4"

// usualConnections is the number of connections of most workloads.
const usualConnections = 64

// workloads returns the rows of the table, in the order in which they run.
func workloads() []workload {
	var (
		keys, listed = fill(put(keyPath)), fill(put(listPath + "/key-{n}"))
		writes       = load(put(keyPath))
		reads        = load(get(keyPath))
	)
	sized := func(connections, keys, valueSize int) parameters {
		return parameters{members: 1, connections: connections, keys: keys, valueSize: valueSize}
	}
	queue := func(name string, jobs int, note string) workload {
		return workload{name: name, label: "list a queue with one job, after {jobs}" + note, series: "queue",
			parameters: parameters{members: 1, connections: usualConnections, valueSize: 64, jobs: jobs},
			prepare:    passJobs, measure: load(get(queuePath + "?sorted=true"))}
	}
	putRow := func(name, series string, p parameters) workload {
		return workload{name: name, label: "PUT of {size}, {connections}, {keys}", series: series, parameters: p, prepare: keys, measure: writes}
	}
	getRow := func(name, series string, p parameters) workload {
		return workload{name: name, label: "GET of {size}, {connections}, {keys}", series: series, parameters: p, prepare: keys, measure: reads}
	}
	diskRow := func(name, series string, p parameters) workload {
		p.volume = 256 << 20
		return workload{name: name, label: "bytes written to disk per byte stored, {volume} in PUTs of {size}", series: series,
			parameters: p, prepare: keys, measure: measureDiskWrites, once: true, unit: decimals(1)}
	}
	small, many := sized(usualConnections, 10_000, 64), sized(usualConnections, 100_000, 64)
	three, updated, mixed := small, sized(usualConnections, 100, 64), sized(usualConnections, 1000, 64)
	three.members, updated.updates, mixed.watchers = 3, 20*time.Second, 50
	watching, loaded := parameters{members: 1, watchers: 10_000, valueSize: 64}, sized(0, 100_000, 1000)
	return []workload{
		queue("queue", 0, ""),
		queue("queue-10k", 10_000, ""),
		queue("queue-20k", 20_000, ""),
		queue("queue-1m", 1_000_000, " (in batches; etcd stays at "+whole(mostSingleJobs)+")"),
		{name: "list", label: "list {keys}, written once", series: "list", parameters: sized(usualConnections, 100, 64),
			prepare: listed, measure: load(get(listPath))},
		{name: "list-updated", label: "list {keys} after {updates} of updates", series: "list", parameters: updated,
			prepare: fillAndUpdate(listPath + "/key-{n}"), measure: load(get(listPath))},
		{name: "list-tree", label: "list {keys} recursively", parameters: sized(usualConnections, 1000, 64),
			prepare: keys, measure: load(get("/?recursive=true"))},
		putRow("put-4k", "4k", sized(16, 1000, 4<<10)),
		diskRow("disk-4k", "4k", sized(16, 1000, 4<<10)),
		putRow("put-64k", "64k", sized(8, 1000, 64<<10)),
		diskRow("disk-64k", "64k", sized(8, 1000, 64<<10)),
		getRow("get-64k", "64k", sized(8, 1000, 64<<10)),
		putRow("put-three", "", three),
		putRow("put", "small", small),
		putRow("put-lone", "small", sized(1, 10_000, 64)),
		getRow("get", "small", small),
		{name: "quorum-get", label: "quorum GET of {size}, {connections}, {keys}", series: "small", parameters: small,
			prepare: keys, measure: load(get(keyPath + "?quorum=true"))},
		putRow("put-100k", "small", many),
		getRow("get-100k", "small", many),
		{name: "resume", label: "a long poll with the waitIndex from before {keys}, after a restart", parameters: sized(usualConnections, 900, 64),
			prepare: thenRestart(keys), measure: load(get(keyPath + "?wait=true&waitIndex=" + firstIndex))},
		{name: "mixed", label: "mixed: a registry of {keys} with {watchers}, and locks", parameters: mixed,
			prepare: fill(register()), measure: measureMixed},
		{name: "idle-memory", label: "memory of an idle member", series: "empty", parameters: parameters{members: 1},
			measure: measureMemory, once: true, unit: inBytes},
		{name: "idle-cpu", label: "CPU of an idle member, share of a core", series: "empty", parameters: parameters{members: 1},
			measure: measureIdleCPU, unit: inPercent},
		{name: "watch-memory", label: "memory of an idle long poll", series: "empty", parameters: watching,
			measure: measureWatcherMemory, once: true, unit: inBytes},
		{name: "watch", label: "an event for one of {watchers} of a key", series: "empty", parameters: watching, measure: measureFanOut},
		{name: "memory", label: "memory after writing {keys} of {size}", series: "loaded", parameters: loaded,
			prepare: keys, measure: measureMemory, once: true, unit: inBytes},
		{name: "restart", label: "from kill -9 to a quorum read, {keys} of {size}", series: "loaded", parameters: loaded,
			prepare: keys, measure: measureRestart, unit: inSeconds},
	}
}

// replacedBy returns p with the parameters that are set in flags, as far as p uses them.
func (p parameters) replacedBy(flags parameters) parameters {
	return parameters{
		members: replaced(p.members, flags.members), connections: replaced(p.connections, flags.connections),
		callers: replaced(p.callers, flags.callers), watchers: replaced(p.watchers, flags.watchers), keys: replaced(p.keys, flags.keys),
		valueSize: replaced(p.valueSize, flags.valueSize), jobs: replaced(p.jobs, flags.jobs),
		updates: replaced(p.updates, flags.updates), volume: replaced(p.volume, flags.volume),
	}
}

func replaced[T int | time.Duration](value, flag T) T {
	if value == 0 {
		return 0
	}
	return cmp.Or(flag, value)
}

// title returns the label with the parameters filled in.
func (w workload) title() string {
	title := strings.NewReplacer(
		"{connections}", counted(w.connections, "connection"), "{watchers}", counted(w.watchers, "watcher"),
		"{contenders}", counted(w.connections, "contender"), "{waiters}", counted(w.watchers, "waiter"),
		"{callers}", counted(w.callers, "caller"), "{keys}", counted(w.keys, "key"), "{jobs}", counted(w.jobs, "job"), "{size}", exactBytes(w.valueSize),
		"{updates}", fmt.Sprint(w.updates.Seconds(), " s"), "{volume}", exactBytes(w.volume),
		"{revisions}", counted(w.keys, "revision"), "{writes}", counted(w.keys, "write"),
	).Replace(w.label)
	if w.members > 1 {
		title += ", " + counted(w.members, "member")
	}
	return title
}

// exactBytes formats a size in the largest unit that divides it.
func exactBytes(n int) string {
	switch {
	case n%(1<<20) == 0:
		return fmt.Sprint(n>>20, " MiB")
	case n%(1<<10) == 0:
		return fmt.Sprint(n>>10, " KiB")
	}
	return whole(float64(n)) + " B"
}
