package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"
)

// setup holds the parameters of a measurement other than the workload.
type setup struct {
	Members   int `json:"members"`
	Groups    int `json:"groups"`     // of witan
	ValueSize int `json:"value_size"` // bytes
}

// loadSample is one measurement of a server under one workload.
type loadSample struct {
	Workload    string `json:"workload"`
	Connections int    `json:"connections"`
	setup
	sampleID
	Requests uint64  `json:"requests"` // with a status of 200 to 299
	Refused  int     `json:"refused"`  // with another status
	Rate     float64 `json:"rate"`     // requests per second
	latencies
	costs
	Memory memory `json:"memory"` // of all members, right after the load
}

// latencies holds quantiles in µs.
type latencies struct {
	P50  float64 `json:"p50_us"`
	P99  float64 `json:"p99_us"`
	P999 float64 `json:"p999_us"`
}

func (h *histogram) latencies() latencies {
	return latencies{
		P50:  microseconds(h.quantile(0.5)),
		P99:  microseconds(h.quantile(0.99)),
		P999: microseconds(h.quantile(0.999)),
	}
}

// costs holds the CPU usage during a measurement.
type costs struct {
	CPU       float64 `json:"cpu_us"`        // of all members, for each request or delivery
	ClientCPU float64 `json:"client_cpu_us"` // of this program, likewise
	Others    float64 `json:"others"`        // share of the machine that other processes took, 0 to 1
	Stolen    float64 `json:"stolen"`        // share of steal time, 0 to 1
}

// cpuTimes is a reading of cumulative CPU times.
type cpuTimes struct {
	servers, client time.Duration
	machine         machineTimes
}

func (c *cluster) cpuTimes() (m cpuTimes, err error) {
	if m.servers, err = c.cpu(); err != nil {
		return m, err
	}
	if m.client, err = processCPU(os.Getpid()); err != nil {
		return m, err
	}
	m.machine, err = machineCPU()
	return m, err
}

// since returns the difference between two readings.
func (m cpuTimes) since(before cpuTimes) cpuTimes {
	return cpuTimes{m.servers - before.servers, m.client - before.client, machineTimes{
		busy:   m.machine.busy - before.machine.busy,
		stolen: m.machine.stolen - before.machine.stolen,
	}}
}

// costs divides the CPU times by the number of operations done. The kernel does not charge all
// network work to its process, so Others includes a little of the servers' time.
func (m cpuTimes) costs(done uint64, elapsed time.Duration) costs {
	all := float64(elapsed) * float64(runtime.NumCPU())
	return costs{
		CPU:       microseconds(m.servers) / float64(done),
		ClientCPU: microseconds(m.client) / float64(done),
		Others:    max(0, float64(m.machine.busy-m.servers-m.client)/all),
		Stolen:    float64(m.machine.stolen) / all,
	}
}

// target is a running cluster under load.
type target struct {
	*cluster
	lastKey atomic.Uint64 // number of the last key created
}

func (t *target) String() string { return t.product.name }

// fillConnections is the number of connections used to create keys.
const fillConnections = 256

// fill creates the keys from t.lastKey+1 through last.
func (t *target) fill(ctx context.Context, last uint64) error {
	err := t.fillWith(ctx, putKey(), &t.lastKey, last)
	t.lastKey.Store(last) // every connection counted one too many
	return err
}

// fillWith sends s for the key numbers from made+1 through last.
func (t *target) fillWith(ctx context.Context, s requestTemplate, made *atomic.Uint64, last uint64) error {
	cs, err := dialAll(ctx, t.addrs(), fillConnections)
	if err != nil {
		return err
	}
	defer cs.close()
	cs.prepare([]requestTemplate{s}, true, t.setup.ValueSize, func(int) picker { return countUp(made, last) })
	o, err := cs.run(ctx, time.Now().Add(15*time.Minute))
	if err == nil && o.refused > 0 {
		err = fmt.Errorf("%s refused %d of %d keys, with status %d", t.product.name, o.refused, last, o.refusedStatus)
	}
	return err
}

// dialFor opens n connections that will send w. The random keys depend on the round, but not on the
// product.
func (t *target) dialFor(ctx context.Context, w workload, n, round int) (clients, error) {
	cs, err := dialAll(ctx, t.addrs(), n)
	if err != nil {
		return nil, err
	}
	cs.prepare(w.cycle, w.first != nil, t.setup.ValueSize, func(i int) picker {
		switch w.keys {
		case fresh:
			return countUp(&t.lastKey, ^uint64(0))
		case own:
			return always(uint64(i))
		default:
			return anyOf(presetKeys, uint64(round)<<32|uint64(i))
		}
	})
	if w.first != nil {
		for i, c := range cs {
			if err := c.once(*w.first, uint64(i), t.setup.ValueSize); err != nil {
				cs.close()
				return nil, err
			}
		}
	}
	return cs, nil
}

// timing is the number and length of the rounds of a measurement.
type timing struct {
	rounds           int
	warmUp, duration time.Duration
}

// load sends w over n connections and measures t.
func (t *target) load(ctx context.Context, w workload, n int, p timing, round int) (loadSample, error) {
	cs, err := t.dialFor(ctx, w, n, round)
	if err != nil {
		return loadSample{}, err
	}
	defer cs.close()
	out, used, err := t.drive(ctx, cs, p)
	if err != nil {
		return loadSample{}, err
	}
	s := newLoadSample(out, used)
	s.Workload, s.Connections = w.name, n
	s.sampleID = sampleID{t.product.name, round}
	s.setup = t.setup
	s.Memory, err = t.memory()
	return s, err
}

// drive warms up, then runs one round, and returns its totals and the CPU time used.
func (t *target) drive(ctx context.Context, cs clients, p timing) (out outcome, used cpuTimes, err error) {
	if _, err := cs.run(ctx, time.Now().Add(p.warmUp)); err != nil {
		return out, used, err
	}
	before, err := t.cpuTimes()
	if err != nil {
		return out, used, err
	}
	if out, err = cs.run(ctx, time.Now().Add(p.duration)); err != nil {
		return out, used, err
	}
	after, err := t.cpuTimes()
	return out, after.since(before), err
}

// newLoadSample computes a sample from the results of drive.
func newLoadSample(o outcome, used cpuTimes) loadSample {
	return loadSample{
		Requests:  o.latency.total,
		Refused:   o.refused,
		Rate:      float64(o.latency.total) / o.elapsed.Seconds(),
		latencies: o.latency.latencies(),
		costs:     used.costs(o.latency.total, o.elapsed),
	}
}

func microseconds(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

// runLoad measures all products under w.
func (s *session) runLoad(ctx context.Context, w workload) error {
	for _, u := range s.setups(w) {
		products := s.stores()
		if w.main && u.Members == s.base().Members && u.Groups == s.base().Groups {
			products = s.products // with the floor, which costs the same in all other cases
		}
		if len(products) == 0 {
			return nil
		}
		err := s.withTargets(ctx, products, u, func(targets []*target) error {
			for _, t := range targets {
				if err := t.fill(ctx, presetKeys); err != nil {
					return err
				}
			}
			for _, n := range s.connectionsFor(u) {
				if err := s.runLoadOver(ctx, targets, w, n); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// runLoadOver measures targets under w over n connections.
func (s *session) runLoadOver(ctx context.Context, targets []*target, w workload, n int) error {
	u := targets[0].setup
	p := s.timing(w.main && u == s.base() && n <= usualConnections)
	what := fmt.Sprintf("%s, %d connections, %d bytes, members %d, groups %d", w.name, n, u.ValueSize, u.Members, u.Groups)
	return alternate(s, what, p.rounds, targets, func(t *target, round int) error {
		sample, err := t.load(ctx, w, n, p, round)
		if err != nil {
			return err
		}
		return record(s, &s.found.loads, "load", sample)
	})
}
