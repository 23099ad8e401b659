package main

import (
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// measureFanOutV3 is like measureFanOut. The watchers are spread over one stream on each connection.
func measureFanOutV3(ctx context.Context, t *target, u turn) (sample, error) {
	streams := min(u.connections, u.watchers)
	cs, err := dialV3(t.addrs(), streams+1)
	if err != nil {
		return sample{}, err
	}
	f := &fanOut{arrived: make([]time.Time, u.watchers), all: make(chan struct{}, 1), failed: make(chan error, streams)}
	defer f.wg.Wait()
	defer cs.close()
	writer := cs[streams:].callers(1, parameters{keys: 1, valueSize: u.valueSize}, u.round)[0]
	f.write = func() error { return putV3(v3Keys)(ctx, writer) }
	f.pending.Store(int64(u.watchers))
	for i := range streams {
		mine := f.arrived[i*u.watchers/streams : (i+1)*u.watchers/streams]
		f.wg.Go(func() { f.failed <- followStream(ctx, pb.NewWatchClient(cs[i]), f, mine) })
	}
	if err := f.wait(ctx); err != nil {
		return sample{}, err
	}
	return t.measure(ctx, u, f.run)
}

// followStream creates a watch for each element of arrived, and notes their events until the stream ends.
func followStream(ctx context.Context, client pb.WatchClient, f *fanOut, arrived []time.Time) error {
	stream, err := client.Watch(ctx)
	if err != nil {
		return err
	}
	create := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: v3Key(v3Keys, 1)}}}
	for range arrived {
		if err := stream.Send(create); err != nil {
			return err
		}
	}
	for {
		resp, err := stream.Recv()
		if err != nil {
			return err
		}
		if id := resp.GetWatchId(); resp.GetCanceled() || id < 0 || id >= int64(len(arrived)) || !resp.GetCreated() && len(resp.GetEvents()) != 1 {
			return fmt.Errorf("unexpected response: %v", resp)
		}
		arrived[resp.GetWatchId()] = time.Now()
		f.ready()
	}
}
