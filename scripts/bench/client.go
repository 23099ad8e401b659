package main

import (
	"bytes"
	"cmp"
	"context"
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

	latency *histogram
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

// run sends requests until the given time or until no key is left. Any status but 2xx is an error.
// It reads the clock once per request: the end of one is the start of the next.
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
		if status/100 != 2 {
			return rejection(r, status)
		}
		received := time.Now()
		c.latency.add(received.Sub(now))
		now = received
	}
	return nil
}

// call sends one request outside of the cycle and returns the body of the response, which is valid
// until the next request. Any status but 2xx is an error.
func (c *client) call(r request) ([]byte, error) {
	if err := c.conn.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return nil, err
	}
	if _, err := c.conn.Write(r.bytes); err != nil {
		return nil, err
	}
	return c.receive(r)
}

// receive is the second half of call: it reads the response to r.
func (c *client) receive(r request) ([]byte, error) {
	status, body, err := c.responses.nextWithBody()
	if err == nil && status/100 != 2 {
		err = fmt.Errorf("%w: %s", rejection(r, status), body)
	}
	return body, err
}

func rejection(r request, status int) error {
	line, _, _ := bytes.Cut(r.bytes, []byte(" HTTP/"))
	return fmt.Errorf("%s was answered with status %d", line, status)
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

// prepare sets the requests of the connections.
func (cs clients) prepare(cycle []requestTemplate, valueSize int, pickerOf func(i int) picker) {
	for i, c := range cs {
		c.cycle, c.position, c.pick = nil, 0, pickerOf(i)
		for _, s := range cycle {
			c.cycle = append(c.cycle, s.requestOn(c.conn, valueSize))
		}
	}
}

// run sends on all connections until the given time and returns the latencies.
func (cs clients) run(ctx context.Context, until time.Time) (*histogram, error) {
	return cs.timed(ctx, func(c *client) error { return c.run(until) })
}

// timed is each, and returns the latencies that f has recorded.
func (cs clients) timed(ctx context.Context, f func(*client) error) (*histogram, error) {
	err := cs.each(ctx, func(c *client) error {
		c.latency = newHistogram()
		return f(c)
	})
	all := newHistogram()
	for _, c := range cs {
		all.Merge(c.latency.Histogram)
	}
	return all, err
}

// each calls f for all connections at once, and returns the first error. It closes them if ctx ends.
func (cs clients) each(ctx context.Context, f func(*client) error) error {
	stop := context.AfterFunc(ctx, cs.close)
	defer stop()
	errs := make([]error, len(cs))
	var wg sync.WaitGroup
	for i, c := range cs {
		wg.Go(func() { errs[i] = f(c) })
	}
	wg.Wait()
	return cmp.Or(context.Cause(ctx), cmp.Or(errs...))
}

func (cs clients) close() {
	for _, c := range cs {
		_ = c.conn.Close()
	}
}
