package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// operation makes one gRPC call.
type operation func(context.Context, *caller) error

// caller has at most one call in flight. Callers share connections, as the goroutines of a program do.
type caller struct {
	parameters
	number   int
	kv       pb.KVClient
	auth     pb.AuthClient
	random   *rand.Rand
	revision int64         // of its own key
	interval time.Duration // between the starts of its calls; with 0 it does not pause
	latency  *histogram
}

// values is where callers cut their values from, so that no two are alike.
var values = sync.OnceValue(func() []byte { return []byte(randomValue(2 << 20)) })

func (c *caller) value() []byte { return values()[c.random.IntN(1<<20):][:c.valueSize] }

// randomDelay returns a duration below limit.
func (c *caller) randomDelay(limit time.Duration) time.Duration {
	return time.Duration(c.random.Float64() * float64(limit))
}

func (c *caller) anyKey(prefix string) []byte {
	return v3Key(prefix, 1+c.random.Uint64N(uint64(c.keys)))
}

func v3Key(prefix string, n uint64) []byte { return fmt.Appendf(nil, "%skey-%09d", prefix, n) }

func prefixEnd(prefix string) []byte {
	end := []byte(prefix)
	end[len(end)-1]++
	return end
}

func putOp(key, value []byte, lease int64) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value, Lease: lease}}}
}

// channels are gRPC connections.
type channels []*grpc.ClientConn

// dialV3 prepares n connections, spread evenly over addrs. Each connects at its first call.
func dialV3(addrs []string, n int, more ...grpc.DialOption) (all channels, err error) {
	with := append([]grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy(), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1 << 30)),
	}, more...)
	for i := range n {
		conn, err := grpc.NewClient("passthrough:///"+addrs[i%len(addrs)], with...)
		if err != nil {
			all.close()
			return nil, err
		}
		all = append(all, conn)
	}
	return all, nil
}

func (cs channels) close() {
	for _, c := range cs {
		_ = c.Close()
	}
}

// plainCallers returns n callers without connections. Their random keys depend on the seed, but not on the server.
func plainCallers(n int, p parameters, seed int) (list []*caller) {
	for i := range n {
		list = append(list, &caller{parameters: p, number: i, random: rand.New(rand.NewPCG(uint64(seed), uint64(i)))})
	}
	return list
}

// callers returns n callers that share the connections.
func (cs channels) callers(n int, p parameters, seed int) []*caller {
	list := plainCallers(n, p, seed)
	for i, c := range list {
		c.kv, c.auth = pb.NewKVClient(cs[i%len(cs)]), pb.NewAuthClient(cs[i%len(cs)])
	}
	return list
}

// together calls f for all callers at once, and returns their latencies and the first error.
func together(callers []*caller, f func(*caller) error) (*histogram, error) {
	errs := make([]error, len(callers))
	var wg sync.WaitGroup
	for i, c := range callers {
		c.latency = newHistogram()
		wg.Go(func() { errs[i] = f(c) })
	}
	wg.Wait()
	all := newHistogram()
	for _, c := range callers {
		all.Merge(c.latency.Histogram)
	}
	return all, cmp.Or(errs...)
}

// repeat calls op until the given time, at least once. The calls have no deadline, which would cost the
// server a timer each; a hanging one is cancelled.
func repeat(ctx context.Context, callers []*caller, op operation, until time.Time) (*histogram, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(time.Until(until)+requestTimeout, cancel).Stop()
	return together(callers, func(c *caller) error {
		due := time.Now().Add(c.interval * time.Duration(c.number) / time.Duration(len(callers)))
		for now, first := time.Now(), true; first || now.Before(until) && due.Before(until); first = false {
			if c.interval > 0 {
				time.Sleep(time.Until(due))
				now, due = time.Now(), due.Add(c.interval)
			}
			if err := op(ctx, c); err != nil {
				return err
			}
			received := time.Now()
			c.latency.add(received.Sub(now))
			now = received
		}
		return nil
	})
}

// loadV3 returns the measurement of a closed loop of op.
func loadV3(op operation) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		cs, err := dialV3(t.addrs(), u.connections)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		callers := cs.callers(u.callers, u.parameters, u.round)
		return t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) { return repeat(ctx, callers, op, until) })
	}
}

// forEach calls f for the numbers from first+1 through last, with many callers.
func (t *target) forEach(p parameters, first, last int, f func(c *caller, n uint64) error) error {
	cs, err := dialV3(t.addrs(), len(t.Members), t.dialOptions...)
	if err != nil {
		return err
	}
	defer cs.close()
	var counter atomic.Uint64
	counter.Store(uint64(first))
	_, err = together(cs.callers(usualConnections, p, 0), func(c *caller) error {
		next := countUp(&counter, uint64(last))
		for n, more := next(); more; n, more = next() {
			if err := f(c, n); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}

// fillV3 returns a preparation that puts each key that does not exist yet.
func fillV3(prefix string) preparation {
	return func(ctx context.Context, t *target, p parameters) error {
		had := t.keys
		t.keys = max(had, p.keys)
		return t.forEach(p, had, p.keys, func(c *caller, n uint64) error {
			_, err := c.kv.Put(ctx, &pb.PutRequest{Key: v3Key(prefix, n), Value: c.value()})
			return err
		})
	}
}

// readAllV3 creates the keys, then reads each once.
func readAllV3(ctx context.Context, t *target, p parameters) error {
	if err := fillV3(v3Keys)(ctx, t, p); err != nil {
		return err
	}
	cs, err := dialV3(t.addrs(), 1)
	if err != nil {
		return err
	}
	defer cs.close()
	const page = 500
	for n := uint64(1); n <= uint64(p.keys) && err == nil; n += page {
		_, err = pb.NewKVClient(cs[0]).Range(ctx, &pb.RangeRequest{Key: v3Key(v3Keys, n), RangeEnd: v3Key(v3Keys, n+page)})
	}
	return err
}

// fillAndUpdateV3 creates the listed keys, then overwrites them at random for p.updates.
func fillAndUpdateV3(ctx context.Context, t *target, p parameters) error {
	if err := fillV3(v3Listed)(ctx, t, p); err != nil {
		return err
	}
	cs, err := dialV3(t.addrs(), p.connections)
	if err != nil {
		return err
	}
	defer cs.close()
	_, err = repeat(ctx, cs.callers(p.callers, p, 0), putV3(v3Listed), time.Now().Add(p.updates))
	return err
}

// passJobsV3 puts and deletes p.jobs keys of the queue, and leaves one more in it.
func passJobsV3(ctx context.Context, t *target, p parameters) error {
	return t.forEach(p, 0, p.jobs+1, func(c *caller, n uint64) error {
		key := v3Key(v3Queue, n)
		if _, err := c.kv.Put(ctx, &pb.PutRequest{Key: key, Value: c.value()}); err != nil || n > uint64(p.jobs) {
			return err
		}
		_, err := c.kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key})
		return err
	})
}

// getOnce reads a key over a connection of its own.
func getOnce(ctx context.Context, addr string, with ...grpc.DialOption) error {
	cs, err := dialV3([]string{addr}, 1, with...)
	if err != nil {
		return err
	}
	_, err = pb.NewKVClient(cs[0]).Range(ctx, &pb.RangeRequest{Key: v3Key(v3Keys, 1)})
	return errors.Join(err, cs[0].Close())
}
