package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"github.com/witan-kv/witan/scripts/internal/procstat"
)

const (
	dnsInstances = 3 // of each service

	// changePause is the time between two changes of a registry that is never at rest.
	changePause = 5 * time.Millisecond

	// restPause is the time before a change that finds the member at rest.
	restPause = 300 * time.Millisecond
)

// dnsWorkloads returns the workloads of --dns. Their keys are services, and their connections are sockets.
func dnsWorkloads() []workload {
	row := func(name, label string, connections int, m measurement, unit func(float64) string) workload {
		return workload{name: name, label: label, series: "dns", prepare: registerServices, measure: m, unit: unit,
			parameters: parameters{members: 1, connections: connections, keys: 1000}}
	}
	larger := func(w workload) workload {
		w.name, w.label, w.keys = w.name+"-10x", w.label+", with ten times the services", 10*w.keys
		return w
	}
	delay := row("delay", "from sending a change until DNS shows it", 0, measureDelay, inMilliseconds)
	cost := row("cpu-change", "CPU for one change, its write included", 0, measureChangeCPU, inMicroseconds)
	atGateway := func(w workload) workload {
		w.name, w.label, w.series, w.prepare = "gateway-"+w.name, "DNS at a gateway: "+w.label, "gateway", startGateway
		return w
	}
	own := row("cpu-own", "the gateway's own CPU for one change", 0, measureGatewayCPU, inMicroseconds)
	return []workload{
		row("a", "A by UDP", usualConnections, queries("udp", dns.TypeA), nil),
		row("srv", "SRV by UDP", usualConnections, queries("udp", dns.TypeSRV), nil),
		row("tcp", "A by TCP", usualConnections, queries("tcp", dns.TypeA), nil),
		row("lone", "A by UDP", 1, queries("udp", dns.TypeA), nil),
		row("changing", "A by UDP while services change", usualConnections, whileChanging(queries("udp", dns.TypeA)), nil),
		delay,
		row("delay-changing", "the same while other services change", 0, whileChanging(measureDelay), inMilliseconds),
		row("cpu-changing", "share of a core for those changes, their writes included", 0, whileChanging(measureIdleCPU), inPercent),
		cost,
		larger(delay),
		larger(cost),
		atGateway(delay), atGateway(cost), atGateway(own),
		atGateway(larger(delay)), atGateway(larger(cost)), atGateway(larger(own)),
	}
}

// instance returns the request that registers instance i of a service.
func instance(service string, i int, address string) requestTemplate {
	value := fmt.Sprintf(`{"address":%q,"tags":["blue"]}`, address)
	return requestTemplate{"PUT", fmt.Sprint("/services/", service, "/", i), "value=" + url.QueryEscape(value)}
}

// serviceName returns the name of service n, whose digits can be changed in place.
func serviceName(n int) string { return fmt.Sprintf("%0*d", numberDigits, n) }

// registerServices registers the services, each instance with an address of its own, and waits until
// DNS has the last.
func registerServices(ctx context.Context, t *target, p parameters) error {
	if t.keys == p.keys {
		return nil
	}
	cs, err := dialAll(ctx, t.addrs(), usualConnections)
	if err != nil {
		return err
	}
	defer cs.close()
	var last atomic.Uint64
	err = cs.each(ctx, func(c *client) error {
		for n := int(last.Add(1)); n <= p.keys; n = int(last.Add(1)) {
			for i := range dnsInstances {
				address := fmt.Sprintf("10.%d.%d.%d:8080", i, n>>8&255, n&255)
				if _, err := c.call(instance(serviceName(n), i, address).requestOn(c.conn, 0)); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	t.keys = p.keys
	_, err = t.showChange(ctx) // DNS has all earlier changes too
	return err
}

// startGateway is registerServices with a gateway, which gets all queries from then on.
func startGateway(ctx context.Context, t *target, p parameters) (err error) {
	if t.gateway == nil {
		if t.gateway, err = newCluster(t.product, 1, t.groups, t.dir); err != nil {
			return err
		}
		m := t.gateway.Members[0]
		m.Name, m.Initial, m.Flags, t.dns = "gateway", t.Initial(), []string{"--proxy=on"}, t.gateway.dns
		if err := errors.Join(m.Start(), m.Ready(ctx)); err != nil {
			return err
		}
	}
	return registerServices(ctx, t, p)
}

// whileChanging returns m, measured while one service after the other gets another address.
func whileChanging(m measurement) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		c, err := dial(ctx, t.addrs()[0])
		if err != nil {
			return sample{}, err
		}
		defer clients{c}.close()
		changing, stop := context.WithCancel(ctx)
		failed := make(chan error, 1)
		t.busy = true
		go func() {
			var err error
			for n := 0; err == nil && pause(changing, changePause) == nil; n++ {
				address := fmt.Sprint("10.200.0.1:", 1+time.Now().UnixMicro()%math.MaxUint16)
				_, err = c.call(instance(serviceName(1+n%u.keys), 0, address).requestOn(c.conn, 0))
			}
			failed <- err
		}()
		s, err := m(ctx, t, u)
		stop()
		t.busy = false
		return s, errors.Join(err, <-failed)
	}
}

// measureDelay measures the longest time that a change takes to show, in seconds. The changes are far
// enough apart for each to find the member at rest, unless others go on.
func measureDelay(ctx context.Context, t *target, u turn) (s sample, err error) {
	for until := time.Now().Add(u.duration); s.Cost == 0 || time.Now().Before(until); {
		if err := pause(ctx, min(u.duration, restPause)); err != nil {
			return s, err
		}
		delay, err := t.showChange(ctx)
		if err != nil {
			return s, err
		}
		s.Cost = max(s.Cost, delay.Seconds())
	}
	return s, nil
}

// measureChangeCPU measures the member's CPU time in µs for a change, until DNS shows it. It includes the
// queries that ask for it meanwhile.
func measureChangeCPU(ctx context.Context, t *target, u turn) (sample, error) {
	return changeCPU(ctx, t, u, t.cluster)
}

// measureGatewayCPU is measureChangeCPU for the gateway.
func measureGatewayCPU(ctx context.Context, t *target, u turn) (sample, error) {
	return changeCPU(ctx, t, u, t.gateway)
}

func changeCPU(ctx context.Context, t *target, u turn, of *cluster) (sample, error) {
	var used time.Duration
	changes := 0
	for until := time.Now().Add(u.duration); changes == 0 || time.Now().Before(until); changes++ {
		if err := pause(ctx, min(u.duration, restPause)); err != nil {
			return sample{}, err
		}
		before, errBefore := total(of, procstat.CPU)
		_, err := t.showChange(ctx)
		after, errAfter := total(of, procstat.CPU)
		if err := errors.Join(errBefore, err, errAfter); err != nil {
			return sample{}, err
		}
		used += after - before
	}
	return sample{Cost: microseconds(used) / float64(changes)}, nil
}

// showChange registers a new service, and returns the time from sending that until DNS has it.
func (t *target) showChange(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	sent := time.Now()
	name := fmt.Sprint("new-", sent.UnixNano())
	if status, err := sendOnce(ctx, t.addrs()[0], instance(name, 0, "10.201.0.1:80")); err != nil || status/100 != 2 {
		return 0, errors.Join(err, fmt.Errorf("registering %s: status %d", name, status))
	}
	err := t.Members[0].Await(ctx, retryPause, func(ctx context.Context) error {
		m, err := dns.ExchangeContext(ctx, new(dns.Msg).SetQuestion(name+".service.witan.", dns.TypeA), t.dns)
		if err == nil && len(m.Answer) == 0 {
			err = fmt.Errorf("DNS answers %s for %s", dns.RcodeToString[m.Rcode], name)
		}
		return err
	})
	return time.Since(sent), err
}

// dnsTables returns the table of the loads, and that of the changes.
func (r report) dnsTables() []*table {
	loads := &table{header: []string{"queries", "per second", "server CPU", "p50", "p90"}}
	changes := &table{header: []string{"changes", "measured"}}
	for _, w := range r.options.selected() {
		cell := func(figure func(sample) float64, format func(float64) string) string {
			return withRange(spreadOf(r.figures(w.name, witanName, figure)), format)
		}
		if w.connections == 0 {
			changes.add(w.label, cell(costOf, w.format))
			continue
		}
		loads.add(w.label+", "+counted(w.connections, "client"), cell(rateOf, whole), cell(costOf, inMicroseconds),
			cell(p50Of, inMicroseconds), cell(p90Of, inMicroseconds))
	}
	return []*table{loads, changes}
}
