package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// requestTimeout limits the wait for a response after a load has ended.
const requestTimeout = 15 * time.Second

// client is a connection with at most one request in flight.
type client struct {
	conn      net.Conn
	responses *responseReader
	cycle     []request // sent in a loop
	position  int       // index in cycle of the next request
	pick      picker

	latency       histogram // of 2xx responses
	refused       int       // number of other responses
	refusedStatus int       // the status of the last of them
}

func dial(ctx context.Context, addr string) (*client, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return &client{conn: conn, responses: newResponseReader(conn)}, nil
}

// do sends r and returns the status of the response.
func (c *client) do(r request) (status int, err error) {
	if _, err := c.conn.Write(r.bytes); err != nil {
		return 0, err
	}
	return c.responses.next()
}

// next returns the next request of the cycle, with a key from c.pick.
func (c *client) next() (r request, more bool) {
	key, more := c.pick()
	r = c.cycle[c.position]
	c.position = (c.position + 1) % len(c.cycle)
	r.setKey(key)
	return r, more
}

// run sends requests until the given time or until no key is left. It reads the clock once per
// request: the end of one is the start of the next.
func (c *client) run(until time.Time) error {
	if err := c.conn.SetDeadline(until.Add(requestTimeout)); err != nil {
		return err
	}
	// Send at least one request, so that a round on a stalled machine is not empty.
	for now, first := time.Now(), true; first || now.Before(until); first = false {
		r, more := c.next()
		if !more {
			return nil
		}
		status, err := c.do(r)
		if err != nil {
			return err
		}
		answered := time.Now()
		c.count(status, answered.Sub(now))
		now = answered
	}
	return nil
}

// count records a response and its latency.
func (c *client) count(status int, took time.Duration) {
	if status/100 == 2 {
		c.latency.add(took)
		return
	}
	c.refused++
	c.refusedStatus = status
}

// once sends one request outside of the cycle. Any status but 2xx is an error.
func (c *client) once(s requestTemplate, key uint64, valueSize int) error {
	r := s.requestTo(c.conn.RemoteAddr().String(), valueSize)
	r.setKey(key)
	if err := c.conn.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return err
	}
	status, err := c.do(r)
	if err == nil && status/100 != 2 {
		err = fmt.Errorf("%s was answered with status %d", s.method, status)
	}
	return err
}

// clients are connections that are used together.
type clients []*client

// dialAll opens n connections, spread evenly over addrs.
func dialAll(ctx context.Context, addrs []string, n int) (clients, error) {
	var all clients
	for i := range n {
		c, err := dial(ctx, addrs[i%len(addrs)])
		if err != nil {
			all.close()
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// prepare sets the requests of the connections. Unless inOrder is set, they start at different
// positions of the cycle.
func (cs clients) prepare(cycle []requestTemplate, inOrder bool, valueSize int, pickerOf func(i int) picker) {
	for i, c := range cs {
		c.cycle = nil
		for _, s := range cycle {
			c.cycle = append(c.cycle, s.requestTo(c.conn.RemoteAddr().String(), valueSize))
		}
		c.position = 0
		if !inOrder {
			c.position = i % len(cycle)
		}
		c.pick = pickerOf(i)
	}
}

// run resets the counters, sends on all connections until the given time and returns the totals.
func (cs clients) run(ctx context.Context, until time.Time) (outcome, error) {
	stop := context.AfterFunc(ctx, cs.close)
	defer stop()
	errs := make([]error, len(cs))
	var wg sync.WaitGroup
	started := time.Now()
	for i, c := range cs {
		c.resetCounters()
		wg.Go(func() { errs[i] = c.run(until) })
	}
	wg.Wait()
	o := cs.outcome(time.Since(started))
	if ctx.Err() != nil {
		return o, context.Cause(ctx)
	}
	if err := errors.Join(errs...); err != nil {
		return o, fmt.Errorf("connection: %w", err)
	}
	return o, nil
}

// outcome adds up the counters of all connections.
func (cs clients) outcome(elapsed time.Duration) outcome {
	o := outcome{elapsed: elapsed}
	for _, c := range cs {
		o.latency.merge(&c.latency)
		o.refused += c.refused
		if c.refused > 0 {
			o.refusedStatus = c.refusedStatus
		}
	}
	return o
}

// resetCounters sets the counters to zero.
func (c *client) resetCounters() { c.latency, c.refused = histogram{}, 0 }

func (cs clients) close() {
	for _, c := range cs {
		_ = c.conn.Close()
	}
}

// outcome holds the totals of one run.
type outcome struct {
	elapsed       time.Duration
	latency       histogram
	refused       int
	refusedStatus int // a status that was counted in refused
}
