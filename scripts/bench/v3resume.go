package main

import (
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	v3Resumed     = "/registry/resumed/"
	keysPerPrefix = 5
)

func resumedPrefix(watch int) string { return fmt.Sprintf("%snamespace-%05d/", v3Resumed, watch) }

// missRevisions makes p.keys revisions, unless t has them. They go to the prefixes of the watchers in turn, and
// overwrite a few keys in each.
func missRevisions(ctx context.Context, t *target, p parameters) error {
	had := t.keys
	t.keys = max(had, p.keys)
	return t.forEach(p, had, p.keys, func(c *caller, n uint64) error {
		watch, key := int(n-1)%p.watchers, int(n-1)/p.watchers%keysPerPrefix
		_, err := c.kv.Put(ctx, &pb.PutRequest{Key: v3Key(resumedPrefix(watch), uint64(key)), Value: c.value()})
		return err
	})
}

// measureResume returns the measurement of watches that begin before the revisions of missRevisions. The cost is
// that of one watch with all its events. With restart they begin once, on members that have just started.
func measureResume(restart bool) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		if restart {
			if _, err := measureRestart(ctx, t, u); err != nil {
				return sample{}, err
			}
			u.duration = 0
		}
		warm := !restart
		return t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) {
			all := newHistogram()
			if !warm { // this is the call that would warm up
				warm = true
				return all, nil
			}
			for first := true; first || time.Now().Before(until); first = false {
				latency, err := t.resumeAll(ctx, u.parameters)
				if err != nil {
					return nil, err
				}
				all.Merge(latency.Histogram)
			}
			return all, nil
		})
	}
}

// resumeAll spreads the watches over one stream on each connection, and returns when all have their events.
func (t *target) resumeAll(ctx context.Context, p parameters) (*histogram, error) {
	cs, err := dialV3(t.addrs(), min(p.connections, p.watchers))
	if err != nil {
		return nil, err
	}
	defer cs.close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(4*requestTimeout, cancel).Stop()
	present, err := pb.NewKVClient(cs[0]).Range(ctx, &pb.RangeRequest{Key: []byte(v3Resumed)})
	if err != nil {
		return nil, err
	}
	from := present.GetHeader().GetRevision() - int64(p.keys) + 1
	return together(cs.callers(len(cs), p, 0), func(c *caller) error {
		stream, err := pb.NewWatchClient(cs[c.number]).Watch(ctx)
		if err != nil {
			return err
		}
		return c.resume(stream, len(cs), from)
	})
}

// resume creates the caller's share of the watches, and checks that each gets its events, in order.
func (c *caller) resume(stream pb.Watch_WatchClient, streams int, from int64) error {
	type progress struct{ missing, next int64 }
	open, began := map[int64]progress{}, time.Now()
	for watch := c.number; watch < min(c.watchers, c.keys); watch += streams {
		id, prefix := int64(watch+1), resumedPrefix(watch)
		open[id] = progress{int64((c.keys - watch + c.watchers - 1) / c.watchers), from}
		create := &pb.WatchCreateRequest{WatchId: id, Key: []byte(prefix), RangeEnd: prefixEnd(prefix), StartRevision: from}
		if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
			return err
		}
	}
	for len(open) > 0 {
		resp, err := stream.Recv()
		if err != nil {
			return err
		}
		w, ok := open[resp.GetWatchId()]
		for _, e := range resp.GetEvents() {
			ok = ok && e.GetKv().GetModRevision() >= w.next && len(e.GetKv().GetValue()) == c.valueSize
			w = progress{w.missing - 1, e.GetKv().GetModRevision() + 1}
		}
		if !ok || resp.GetCanceled() || w.missing < 0 {
			return fmt.Errorf("unexpected response: %.500v", resp)
		}
		if open[resp.GetWatchId()] = w; w.missing == 0 {
			delete(open, resp.GetWatchId())
			c.latency.add(time.Since(began))
		}
	}
	return nil
}
