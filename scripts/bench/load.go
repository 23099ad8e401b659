package main

import (
	"context"
	"errors"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procstat"
)

// target is a running cluster, with what the workloads have stored in it.
type target struct {
	*cluster
	keys int // how many keys fill has created
	jobs int // how many jobs went through the queue

	crowd *crowd // the requests that wait for a lock or a queue; may be nil
}

// fill returns a preparation that sends s once for each key that does not exist yet.
func fill(s requestTemplate) preparation {
	return func(ctx context.Context, t *target, p parameters) error {
		var last atomic.Uint64
		last.Store(uint64(t.keys))
		t.keys = max(t.keys, p.keys)
		return t.sendAll(ctx, usualConnections, s, p.valueSize, func(int) picker { return countUp(&last, uint64(p.keys)) })
	}
}

// fillAndUpdate returns a preparation that creates the keys at path, then overwrites them at
// random for p.updates.
func fillAndUpdate(path string) preparation {
	return func(ctx context.Context, t *target, p parameters) error {
		if err := fill(put(path))(ctx, t, p); err != nil {
			return err
		}
		until := time.Now().Add(p.updates)
		return t.sendAll(ctx, usualConnections, put(path), p.valueSize, func(i int) picker {
			pick := anyOf(uint64(p.keys), uint64(i))
			return func() (uint64, bool) {
				key, _ := pick()
				return key, time.Now().Before(until)
			}
		})
	}
}

// sendAll sends s over n connections until their pickers have no key left.
func (t *target) sendAll(ctx context.Context, n int, s requestTemplate, valueSize int, pickerOf func(i int) picker) error {
	cs, err := dialAll(ctx, t.addrs(), n)
	if err != nil {
		return err
	}
	defer cs.close()
	cs.prepare([]requestTemplate{s}, valueSize, pickerOf)
	_, err = cs.run(ctx, time.Now().Add(time.Hour))
	return err
}

// load returns the measurement of a closed loop: each connection repeats the cycle, and sends a
// request when the last one has its response.
func load(cycle ...requestTemplate) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		cs, err := dialAll(ctx, t.addrs(), u.connections)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		cs.prepare(cycle, u.valueSize, u.randomKeys)
		return t.measure(ctx, u, cs.run)
	}
}

// randomKeys returns the picker of connection i. Its keys depend on the round, but not on the server.
func (u turn) randomKeys(i int) picker {
	return anyOf(uint64(max(1, u.keys)), uint64(u.round)<<32|uint64(i))
}

// measure calls run to warm up, then again for one round. The cost is the CPU time of all members
// for each operation in µs, with what they do in the background until they are quiet again.
func (t *target) measure(ctx context.Context, u turn, run func(context.Context, time.Time) (*histogram, error)) (sample, error) {
	if _, err := run(ctx, time.Now().Add(u.warmUp)); err != nil {
		return sample{}, err
	}
	before, err := t.settledTimes(ctx)
	if err != nil {
		return sample{}, err
	}
	profiled := make(chan error, 1)
	go func() { profiled <- t.profile(ctx, u) }()
	latency, err := run(ctx, before.at.Add(u.duration))
	elapsed := time.Since(before.at)
	if err := errors.Join(err, <-profiled); err != nil {
		return sample{}, err
	}
	after, err := t.settledTimes(ctx)
	if err != nil {
		return sample{}, err
	}
	return newLoadSample(latency, elapsed, before, after), nil
}

// cpuTimes is a reading of cumulative CPU times.
type cpuTimes struct {
	at      time.Time
	members []time.Duration
	client  time.Duration
	machine procstat.MachineTimes
}

// settledTimes reads the CPU times once the cluster is quiet.
func (c *cluster) settledTimes(ctx context.Context) (m cpuTimes, err error) {
	if err := c.settle(ctx); err != nil {
		return m, err
	}
	for _, member := range c.Members {
		used, err := procstat.CPU(member.Pid())
		if err != nil {
			return m, member.WithLog(err)
		}
		m.members = append(m.members, used)
	}
	if m.client, err = procstat.CPU(os.Getpid()); err != nil {
		return m, err
	}
	m.machine, err = procstat.MachineCPU()
	m.at = time.Now()
	return m, err
}

// newLoadSample computes the sample of a load that ran for elapsed between two readings. The kernel
// does not charge all network work to its process, so Others includes a little of the servers' time.
func newLoadSample(latency *histogram, elapsed time.Duration, before, after cpuTimes) sample {
	var servers, busiest time.Duration
	for i := range after.members {
		used := after.members[i] - before.members[i]
		servers, busiest = servers+used, max(busiest, used)
	}
	client := after.client - before.client
	machine := float64(after.at.Sub(before.at)) * float64(runtime.NumCPU())
	var p90 time.Duration
	if latency.TotalCount() >= eventsForP90 {
		p90 = latency.quantile(0.9)
	}
	return sample{
		Cost:    microseconds(servers) / float64(latency.TotalCount()),
		Busiest: microseconds(busiest) / float64(latency.TotalCount()),
		Rate:    float64(latency.TotalCount()) / elapsed.Seconds(),
		P50:     microseconds(latency.quantile(0.5)),
		P90:     microseconds(p90),
		P99:     microseconds(latency.quantile(0.99)),
		Others:  max(0, float64(after.machine.Busy-before.machine.Busy-servers-client)/machine),
		Stolen:  float64(after.machine.Stolen-before.machine.Stolen) / machine,
	}
}

func microseconds(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
