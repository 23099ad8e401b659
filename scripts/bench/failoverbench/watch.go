package main

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// watchWrites watches the keys of the v3 writes, so the scenario must have such a probe too. Its request succeeds
// when an event has arrived since the last success.
func watchWrites(ctx context.Context, s *session) (request, error) {
	stream, err := pb.NewWatchClient(s.client.conn).Watch(s.client.withToken(ctx))
	if err != nil {
		return nil, err
	}
	if err := createWatch(stream, []byte(keyPrefix), []byte(keyPrefixEnd)); err != nil {
		return nil, err
	}
	arrived := make(chan struct{}, 1)
	open, end := context.WithCancelCause(ctx)
	go func() { end(receiveEvents(stream, arrived)) }()
	return func(ctx context.Context) error {
		select {
		case <-arrived:
			return nil
		case <-open.Done():
			return context.Cause(open)
		case <-ctx.Done():
			return ctx.Err()
		}
	}, nil
}

// receiveEvents signals events until the watch ends. Signals merge, so that a backlog cannot fill a later gap.
func receiveEvents(stream pb.Watch_WatchClient, arrived chan<- struct{}) error {
	for {
		resp, err := receive(stream)
		if err != nil {
			return err
		}
		if len(resp.Events) == 0 {
			continue
		}
		select {
		case arrived <- struct{}{}:
		default:
		}
	}
}

// createWatch adds a watch to a stream, and waits until the server has confirmed it.
func createWatch(stream pb.Watch_WatchClient, key, rangeEnd []byte) error {
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: key, RangeEnd: rangeEnd}}
	if err := stream.Send(&pb.WatchRequest{RequestUnion: create}); err != nil {
		return err
	}
	_, err := receive(stream)
	return err
}

func receive(stream pb.Watch_WatchClient) (*pb.WatchResponse, error) {
	resp, err := stream.Recv()
	if err != nil {
		return nil, err
	}
	if resp.Canceled {
		return nil, fmt.Errorf("the server has cancelled a watch: %s", resp.CancelReason)
	}
	return resp, nil
}
