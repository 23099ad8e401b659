package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
)

const (
	sharedLinkRate = 40_000_000 / 8 // bytes per second, for all watchers together
	slowLinkRate   = 200_000        // the same, for each slow watcher
	trickleRate    = 30_000         // the same, where they are few

	// slowWindow is the flow-control window of a watcher behind a narrow link. With a larger one, the buffers of
	// loopback would take what a real link leaves with the server.
	slowWindow = 64 << 10

	// Beside the slow watchers, a healthy client receives an event of this size at this interval.
	bystanderBytes    = 5000
	bystanderInterval = 10 * time.Millisecond

	// manySlowDuration is a third of the time for which measureManySlow keeps up its load.
	manySlowDuration = 15 * time.Second

	v3Large = "/registry/large"
	v3Own   = "/registry/own" // of the healthy client
)

// slowWatcherWorkloads returns the rows of watchers that receive large values over narrow links.
func slowWatcherWorkloads() []workload {
	limited := underLimit("256MiB", func(context.Context, *target, parameters) error { return nil })
	return []workload{
		{name: "slow-link", label: "peak memory while {watchers} read one value of {size} over 40 Mbit/s, in 256 MiB",
			parameters: parameters{members: 1, watchers: 2000, valueSize: 200 << 10},
			prepare:    limited, measure: measureSharedLink, once: true, unit: inBytes},
		{name: "slow-bystander", label: "p99 of a healthy client's event, beside {watchers} that slowly read values of {size}, in 256 MiB",
			parameters: parameters{members: 1, watchers: 100, valueSize: 500 << 10},
			prepare:    limited, measure: measureBystander, unit: inMilliseconds},
		{name: "slow-few", label: "a healthy client's event of {size}, beside {watchers} that read another at 30 KB/s, in 256 MiB",
			parameters: parameters{members: 1, watchers: 16, valueSize: 600 << 10},
			prepare:    limited, measure: measureLargeBystander, unit: inMilliseconds},
		{name: "slow-many", label: "peak memory while {watchers} read values of {size} at 200 KB/s each, in 256 MiB",
			parameters: parameters{members: 1, watchers: 200, valueSize: 500 << 10},
			prepare:    limited, measure: measureManySlow, once: true, unit: inBytes},
	}
}

// measureSharedLink measures the server's peak memory while one value reaches all watchers. It fails unless each of them
// receives the value intact, on its first connection.
func measureSharedLink(ctx context.Context, t *target, u turn) (sample, error) {
	link := &narrowLink{rate: sharedLinkRate}
	streams, watchers, err := watchOverLinks(ctx, t, u.watchers, func() *narrowLink { return link })
	if err != nil {
		return sample{}, err
	}
	defer watchers.close()
	writer, err := dialV3(t.addrs(), 1)
	if err != nil {
		return sample{}, err
	}
	defer writer.close()
	value := values()[:u.valueSize]
	if _, err := pb.NewKVClient(writer[0]).Put(ctx, &pb.PutRequest{Key: []byte(v3Large), Value: value}); err != nil {
		return sample{}, err
	}
	var readers errgroup.Group
	for _, stream := range streams {
		readers.Go(func() error { return expectValue(stream, value) })
	}
	if err := readers.Wait(); err != nil {
		return sample{}, err
	}
	return measurePeakMemory(ctx, t, turn{})
}

// measureBystander measures the 99th percentile of the time from a put to its event, on a key of its own. Meanwhile the
// slow watchers get a new value every second, which is faster than they read.
func measureBystander(ctx context.Context, t *target, u turn) (sample, error) {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	streams, watchers, err := watchOverLinks(ctx, t, u.watchers, func() *narrowLink { return &narrowLink{rate: slowLinkRate} })
	if err != nil {
		return sample{}, err
	}
	defer watchers.close()
	healthy, err := dialV3(t.addrs(), 2)
	if err != nil {
		return sample{}, err
	}
	defer healthy.close()
	own, err := watchKey(ctx, healthy[0], v3Own)
	if err != nil {
		return sample{}, err
	}

	large := values()[:u.valueSize]
	for _, stream := range streams {
		background.Go(func() {
			for ctx.Err() == nil {
				if err := expectValue(stream, large); err != nil {
					cancel(err)
				}
			}
		})
	}
	background.Go(func() { cancel(putEverySecond(ctx, pb.NewKVClient(healthy[1]), large)) })

	latency, err := timeEvents(ctx, pb.NewKVClient(healthy[0]), own, time.Now().Add(3*u.duration))
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return sample{Cost: latency.quantile(0.99).Seconds()}, err
}

// measureManySlow measures the server's peak memory under the load of measureBystander. That lasts until the watchers
// that had to wait for their first value lag too.
func measureManySlow(ctx context.Context, t *target, u turn) (sample, error) {
	u.duration = max(u.duration, manySlowDuration)
	if _, err := measureBystander(ctx, t, u); err != nil {
		return sample{}, err
	}
	return measurePeakMemory(ctx, t, turn{})
}

// measureLargeBystander measures the time from a put to its event, while slow watchers of another key receive their first
// value of the same size.
func measureLargeBystander(ctx context.Context, t *target, u turn) (sample, error) {
	var readers sync.WaitGroup
	defer readers.Wait()
	streams, watchers, err := watchOverLinks(ctx, t, u.watchers, func() *narrowLink { return &narrowLink{rate: trickleRate} })
	if err != nil {
		return sample{}, err
	}
	defer watchers.close()
	healthy, err := dialV3(t.addrs(), 1)
	if err != nil {
		return sample{}, err
	}
	defer healthy.close()
	own, err := watchKey(ctx, healthy[0], v3Own)
	if err != nil {
		return sample{}, err
	}
	for _, stream := range streams {
		readers.Go(func() { _, _ = stream.Recv() }) // the connection is closed before the value has arrived
	}

	kv, value := pb.NewKVClient(healthy[0]), values()[:u.valueSize]
	if _, err := kv.Put(ctx, &pb.PutRequest{Key: []byte(v3Large), Value: value}); err != nil {
		return sample{}, err
	}
	if err := pause(ctx, time.Second); err != nil {
		return sample{}, err
	}
	sent := time.Now()
	if _, err := kv.Put(ctx, &pb.PutRequest{Key: []byte(v3Own), Value: value}); err != nil {
		return sample{}, err
	}
	err = expectValue(own, value)
	return sample{Cost: time.Since(sent).Seconds()}, err
}

func putEverySecond(ctx context.Context, kv pb.KVClient, value []byte) error {
	for {
		if _, err := kv.Put(ctx, &pb.PutRequest{Key: []byte(v3Large), Value: value}); err != nil {
			return err
		}
		if err := pause(ctx, time.Second); err != nil {
			return err
		}
	}
}

// timeEvents writes v3Own until the given time, and waits for each event. An event that is late also counts for the
// puts that it has held up.
func timeEvents(ctx context.Context, kv pb.KVClient, stream pb.Watch_WatchClient, until time.Time) (*histogram, error) {
	latency, value := newHistogram(), values()[:bystanderBytes]
	for latency.TotalCount() == 0 || time.Now().Before(until) {
		sent := time.Now()
		if _, err := kv.Put(ctx, &pb.PutRequest{Key: []byte(v3Own), Value: value}); err != nil {
			return latency, err
		}
		if err := expectValue(stream, value); err != nil {
			return latency, err
		}
		for took := time.Since(sent); took > 0; took -= bystanderInterval {
			latency.add(took)
		}
		time.Sleep(time.Until(sent.Add(bystanderInterval)))
	}
	return latency, nil
}

// watchOverLinks opens n watches of v3Large, each on its own connection over the link that next returns.
func watchOverLinks(ctx context.Context, t *target, n int, next func() *narrowLink) (streams []pb.Watch_WatchClient, all channels, err error) {
	for range n {
		cs, err := dialV3(t.addrs(), 1, grpc.WithContextDialer(next().dial), grpc.WithStaticStreamWindowSize(slowWindow))
		if err != nil {
			all.close()
			return nil, nil, err
		}
		all = append(all, cs...)
		stream, err := watchKey(ctx, cs[0], v3Large)
		if err != nil {
			all.close()
			return nil, nil, fmt.Errorf("watcher %d: %w", len(all), err)
		}
		streams = append(streams, stream)
	}
	return streams, all, nil
}

// watchKey returns a stream on which a watch of key has been created.
func watchKey(ctx context.Context, conn *grpc.ClientConn, key string) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return nil, err
	}
	create := &pb.WatchCreateRequest{Key: []byte(key)}
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) // Recv has the error
	_, err = stream.Recv()
	return stream, err
}

// expectValue receives one response, whose events must all have this value.
func expectValue(stream pb.Watch_WatchClient, value []byte) error {
	resp, err := stream.Recv()
	if err != nil {
		return fmt.Errorf("watcher: %w", err)
	}
	if len(resp.GetEvents()) == 0 {
		return fmt.Errorf("unexpected response: %v", resp)
	}
	for _, e := range resp.GetEvents() {
		if !bytes.Equal(e.GetKv().GetValue(), value) {
			return fmt.Errorf("the value of revision %d is damaged", e.GetKv().GetModRevision())
		}
	}
	return nil
}

// narrowLink limits the rate at which its connections together receive. It loses nothing.
type narrowLink struct {
	rate int // bytes per second

	mu        sync.Mutex
	busyUntil time.Time
}

func (l *narrowLink) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return narrowConn{conn, l}, nil
}

// arrival returns when n more bytes have passed the link.
func (l *narrowLink) arrival(n int) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); l.busyUntil.Before(now) {
		l.busyUntil = now
	}
	l.busyUntil = l.busyUntil.Add(time.Duration(n) * time.Second / time.Duration(l.rate))
	return l.busyUntil
}

type narrowConn struct {
	net.Conn
	link *narrowLink
}

func (c narrowConn) Read(p []byte) (int, error) {
	const burst = 4 << 10 // so that connections share the link evenly
	n, err := c.Conn.Read(p[:min(len(p), burst)])
	time.Sleep(time.Until(c.link.arrival(n)))
	return n, err
}
