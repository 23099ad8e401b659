package main

import (
	"context"
	"errors"
	"sync"
	"time"
)

// The load of --typical and --typical-v2. Each connection holds one lease or key with a TTL, and renews it as often as etcd's client does.
const (
	typicalName  = "typical"
	typicalRound = 20 * time.Second // the default of --duration
	typicalTTL   = 10               // seconds
	typicalPuts  = 3                // a second
	typicalReads = 30               // a second
)

func typicalWorkloads(v2 bool) []workload {
	p := parameters{members: 3, connections: 30, watchers: 100, keys: 100, valueSize: 300}
	if v2 {
		return []workload{{name: typicalName, measure: measureTypicalV2, parameters: p}}
	}
	return []workload{{name: typicalName, prepare: enableAuth, measure: measureTypical, parameters: p}}
}

// typicalLoad is the requests of one API. put returns when the key's watcher has the event.
type typicalLoad struct {
	callers          func(n int, p parameters, seed int) []*caller
	read, renew, put operation
}

// events has an element for each response to a watcher.
type events chan error

func (e events) report(ctx context.Context, err error) {
	select {
	case e <- err:
	case <-ctx.Done():
	}
}

func (e events) await(ctx context.Context) error {
	select {
	case err := <-e:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// measureTypicalLoad measures the share of a core that all members use. The disk's figures are for one member and second.
func (t *target) measureTypicalLoad(ctx context.Context, u turn, load typicalLoad) (sample, error) {
	var used diskUse
	t.busy = true
	s, err := t.measure(ctx, u, func(ctx context.Context, until time.Time) (puts *histogram, err error) {
		used, err = t.diskUseOf(0, func() (_ float64, err error) {
			begun := time.Now()
			puts, err = load.run(ctx, u, until)
			return time.Since(begun).Seconds() * float64(len(t.Members)), err
		})
		return puts, err
	})
	if err != nil {
		return s, err
	}
	held, err := measureMemory(ctx, t, turn{})
	s.Cost, s.Busiest, s.diskUse = s.Cost*s.Rate/1e6, s.Busiest*s.Rate/1e6, used
	s.RSS, s.Anon = held.Cost/float64(len(t.Members)), held.Anon/float64(len(t.Members))
	return s, err
}

// run sends the load, at least one request of each caller, and returns the latencies of the puts.
func (l typicalLoad) run(ctx context.Context, u turn, until time.Time) (puts *histogram, err error) {
	// The offsets keep requests of different kinds apart. Otherwise they would share wake-ups and syncs.
	paced := func(n int, interval, offset time.Duration, op operation) (*histogram, error) {
		callers := l.callers(n, u.parameters, u.round)
		for _, from := range callers {
			from.interval = min(interval, u.duration)
		}
		time.Sleep(offset)
		return repeat(ctx, callers, op, until)
	}
	var wg sync.WaitGroup
	var reading, renewing error
	wg.Go(func() { _, reading = paced(typicalReads, time.Second, 0, l.read) })
	wg.Go(func() { _, renewing = paced(u.connections, typicalTTL*time.Second/3, 5*time.Millisecond, l.renew) })
	puts, err = paced(typicalPuts, time.Second, 50*time.Millisecond, l.put)
	wg.Wait()
	return puts, errors.Join(err, reading, renewing)
}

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
		{"from a put to its watcher, p99", func(s sample) float64 { return s.P99 }, inMicroseconds},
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
	return t
}
