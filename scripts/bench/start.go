package main

import (
	"context"
	"fmt"
	"time"

	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// retryPause is the time between two attempts to reach a starting server, and so the resolution of
// start times.
const retryPause = time.Millisecond

// start starts all members and waits until each serves a quorum read.
func (c *cluster) start(ctx context.Context) error {
	if err := c.StartContext(ctx); err != nil {
		return err
	}
	for _, m := range c.Members {
		if err := c.awaitRead(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// awaitRead repeats a quorum read until m serves it. NATS is asked for its queue instead.
func (c *cluster) awaitRead(ctx context.Context, m *procs.Member) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	err := m.Await(ctx, retryPause, func(ctx context.Context) error {
		if c.product.name == natsName {
			return createNATSQueue(procs.Address(m.Client), len(c.Members))
		}
		if c.product.v3 {
			return getOnce(ctx, procs.Address(m.Client), c.dialOptions...)
		}
		if c.product.tls {
			client := newRESTClient(m.Client)
			defer client.CloseIdleConnections()
			return client.catchUp(ctx)
		}
		status, err := sendOnce(ctx, procs.Address(m.Client), get(keyPath+"?quorum=true"))
		if err != nil || status == 200 || status == 404 {
			return err
		}
		return fmt.Errorf("status %d", status)
	})
	if err != nil {
		return m.WithLog(fmt.Errorf("%s: %w", c.product.name, err))
	}
	return nil
}

// sendOnce sends one request over a connection of its own.
func sendOnce(ctx context.Context, addr string, s requestTemplate) (status int, err error) {
	c, err := dial(ctx, addr)
	if err != nil {
		return 0, err
	}
	defer clients{c}.close()
	stop := context.AfterFunc(ctx, clients{c}.close)
	defer stop()
	return c.do(s.requestOn(c.conn, 0))
}

// measureRestart measures the time from a start after kill -9 to a quorum read, in seconds.
func measureRestart(ctx context.Context, t *target, _ turn) (sample, error) {
	if err := t.Kill(); err != nil {
		return sample{}, err
	}
	started := time.Now()
	if err := t.start(ctx); err != nil {
		return sample{}, err
	}
	s := sample{Cost: time.Since(started).Seconds()}
	return s, t.settle(ctx)
}

// thenRestart returns a preparation that runs prepare, kills the members and starts them again.
func thenRestart(prepare preparation) preparation {
	return func(ctx context.Context, t *target, p parameters) error {
		if err := prepare(ctx, t, p); err != nil {
			return err
		}
		_, err := measureRestart(ctx, t, turn{})
		return err
	}
}

// pause waits for d, or less if ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	ctxtime.Sleep(ctx, d)
	return context.Cause(ctx)
}
