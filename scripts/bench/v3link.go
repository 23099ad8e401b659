package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	// roundTrip is the latency of the link. It is long beside the time that a server needs for a call.
	roundTrip = 100 * time.Millisecond

	// linkWarmUp is how many round trips a connection is used before it is measured. Both ends of
	// etcd's connections grow their windows with use.
	linkWarmUp = 8

	v3Distant = "/registry/distant"
)

// linkRow returns the row of a call over that link.
func linkRow(name, call string, valueSize int, op operation) workload {
	return workload{name: name, label: call + " of {size} over a link with latency", series: "link",
		parameters: parameters{members: 1, valueSize: valueSize}, measure: overLink(op),
		unit: func(n float64) string { return decimals(1)(n) + " round trips" }}
}

// overLink returns the measurement of one caller's median time for op, in round trips of a link with latency.
func overLink(op operation) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		latency := min(roundTrip, u.duration/10)
		address, closeLink, err := delayingProxy(ctx, t.addrs()[0], latency/2)
		if err != nil {
			return sample{}, err
		}
		defer closeLink()
		cs, err := dialV3([]string{address}, 1)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		callers := cs.callers(1, u.parameters, u.round)
		if err := putDistant(ctx, callers[0]); err != nil {
			return sample{}, err
		}
		if _, err := repeat(ctx, callers, op, time.Now().Add(linkWarmUp*latency)); err != nil {
			return sample{}, err
		}
		times, err := repeat(ctx, callers, op, time.Now().Add(u.duration/2))
		return sample{Cost: float64(times.quantile(0.5)) / float64(latency)}, err
	}
}

func putDistant(ctx context.Context, c *caller) error {
	_, err := c.kv.Put(ctx, &pb.PutRequest{Key: []byte(v3Distant), Value: c.value()})
	return err
}

func getDistant(ctx context.Context, c *caller) error {
	resp, err := c.kv.Range(ctx, &pb.RangeRequest{Key: []byte(v3Distant)})
	if err == nil && (len(resp.GetKvs()) != 1 || len(resp.GetKvs()[0].GetValue()) != c.valueSize) {
		err = fmt.Errorf("%s does not have its %d bytes", v3Distant, c.valueSize)
	}
	return err
}

// delayingProxy passes connections on to a server, and delays their bytes in both directions without limiting
// their rate. The caller must close its connections, and then call stop.
func delayingProxy(ctx context.Context, server string, delay time.Duration) (address string, stop func(), err error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	var running sync.WaitGroup
	running.Go(func() {
		for near, err := l.Accept(); err == nil; near, err = l.Accept() {
			far, err := new(net.Dialer).DialContext(ctx, "tcp", server)
			if err != nil {
				_ = near.Close() // the client's call fails
				continue
			}
			running.Go(func() { copyDelayed(far, near, delay) })
			running.Go(func() { copyDelayed(near, far, delay) })
		}
	})
	return l.Addr().String(), func() { _ = l.Close(); running.Wait() }, nil
}

// copyDelayed writes what it reads after a delay, and closes to when from has ended.
func copyDelayed(to, from net.Conn, delay time.Duration) {
	type packet struct {
		due  time.Time
		data []byte
	}
	inFlight := make(chan packet, 4096)
	go func() {
		defer close(inFlight)
		buf := make([]byte, 256<<10)
		for n, err := from.Read(buf); err == nil; n, err = from.Read(buf) {
			inFlight <- packet{time.Now().Add(delay), bytes.Clone(buf[:n])}
		}
	}()
	defer to.Close()
	for p := range inFlight {
		time.Sleep(time.Until(p.due))
		_, _ = to.Write(p.data) // the other direction notices a broken connection
	}
}
