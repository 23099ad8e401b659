package main

import (
	"context"
	"net/http"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

const (
	largeEvents    = 8
	largeEventSize = 600_000

	writeTimeout = 4 * time.Second
	// pause outlasts the patience of the gateway, and that of the member, which waits twice as long for a gateway.
	pause = 3 * writeTimeout
)

// pauseWatchers lets n watchers of a gateway leave large events unread, and then read on. One more watches a quiet key,
// and must not suffer from them.
func pauseWatchers(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
	// With a growing window, grpc-go would read the events for a paused client.
	conns, err := dialGRPC(ctx, c.Gateway, n+1, grpc.WithStaticStreamWindowSize(64<<10))
	if err != nil {
		return err
	}
	healthy, err := watch(ctx, conns[n], "quiet")
	if err != nil {
		return err
	}
	paused := make([]pb.Watch_WatchClient, n)
	for i := range paused {
		paused[i], err = watch(ctx, conns[i], "large")
		if err != nil {
			return err
		}
	}
	writer := newHTTPClient(c.Members[0])
	for range largeEvents {
		if err := writer.send(ctx, http.MethodPut, "/v3/keys/large", randomValue(largeEventSize)); err != nil {
			return err
		}
	}
	time.Sleep(pause)
	if err := writer.send(ctx, http.MethodPut, "/v3/keys/quiet", []byte("new")); err != nil {
		return err
	}
	t.count(receive(conns[n], healthy, 1))
	t.atOnce(n, func(i int) error { return receive(conns[i], paused[i], largeEvents) })
	return nil
}

// watch returns once the server has confirmed the watch.
func watch(ctx context.Context, conn *grpc.ClientConn, key string) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(conn).Watch(ctx, grpc.MaxCallRecvMsgSize(2*largeEvents*largeEventSize))
	if err != nil {
		return nil, err
	}
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte(key)}}
	_ = stream.Send(&pb.WatchRequest{RequestUnion: create}) // Recv has the error
	_, err = stream.Recv()
	return stream, err
}

func receive(conn *grpc.ClientConn, stream pb.Watch_WatchClient, events int) error {
	for events > 0 {
		response, err := stream.Recv()
		if err != nil {
			return markRefusal(err, conn.GetState() == connectivity.Ready) // a stream's trailer may be empty
		}
		events -= len(response.Events)
	}
	return nil
}
