package main

import (
	"bytes"
	"context"
	"fmt"
	"time"
)

// The lock and the queue that the connections of --uses share.
const (
	sharedName = "bench"
	lockRoute  = "/v2/locks/" + sharedName
	jobsRoute  = "/v2/queues/" + sharedName + "/jobs"
	claimRoute = "/v2/queues/" + sharedName + "/claims"
)

// waitQuery makes a request wait for its turn. With longTTL after it, nothing is renewed during a run.
const (
	waitQuery = "?wait=true"
	longTTL   = "&ttl=24h"
)

// step is one operation of a closed loop. It may take several requests. value is for their bodies.
type step func(c *client, value string) error

// loop returns the measurement of connections that each repeat s.
func loop(s step) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		cs, err := dialAll(ctx, t.addrs(), u.connections)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		cs.prepare([]requestTemplate{put(keyPath)}, u.valueSize, u.randomKeys)
		value := randomValue(u.valueSize)
		return t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) {
			return cs.repeat(ctx, until, func(c *client) error { return s(c, value) })
		})
	}
}

// repeat calls f on each connection until the given time, at least once, and returns the latencies.
func (cs clients) repeat(ctx context.Context, until time.Time, f func(*client) error) (*histogram, error) {
	return cs.timed(ctx, func(c *client) error {
		for now, first := time.Now(), true; first || now.Before(until); first = false {
			if err := f(c); err != nil {
				return err
			}
			done := time.Now()
			c.latency.add(done.Sub(now))
			now = done
		}
		return nil
	})
}

// plainPuts returns the step of n PUTs to random keys.
func plainPuts(n int) step {
	return func(c *client, _ string) (err error) {
		for i := 0; i < n && err == nil; i++ {
			r, _ := c.next()
			_, err = c.call(r)
		}
		return err
	}
}

// passFreeLock takes and releases a lock that only this connection uses.
func passFreeLock(c *client, value string) error {
	route := lockRoute + "-" + portOf(c.conn)
	id, err := c.post(route+waitQuery, value)
	if err != nil {
		return err
	}
	return c.end(route, id)
}

// passOneJob adds a job to the shared queue, then claims and finishes the oldest.
func passOneJob(c *client, value string) error {
	if _, err := c.post(jobsRoute, value); err != nil {
		return err
	}
	id, err := c.post(claimRoute+waitQuery, "")
	if err != nil {
		return err
	}
	return c.end(claimRoute, id)
}

// request returns a request with any method and target, which head names.
func (c *client) request(head, body string) request {
	return request{bytes: encode(c.conn, head, "text/plain", body)}
}

// post sends a POST, and returns the id of what it has created.
func (c *client) post(target, value string) (id string, err error) {
	body, err := c.call(c.request("POST "+target, value))
	if err != nil {
		return "", err
	}
	return idIn(body)
}

// end releases a lock or finishes a job.
func (c *client) end(route, id string) error {
	_, err := c.call(c.request("DELETE "+route+"/"+id, ""))
	return err
}

// idIn returns the field "id" of a response. It does not decode the JSON, to save CPU.
func idIn(body []byte) (string, error) {
	_, rest, _ := bytes.Cut(body, []byte(`"id":"`))
	id, _, found := bytes.Cut(rest, []byte(`"`))
	if !found {
		return "", fmt.Errorf("the response has no id: %q", body)
	}
	return string(id), nil
}
