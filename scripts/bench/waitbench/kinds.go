package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
)

// kind is a row of the table.
type kind struct {
	label     string
	atGateway bool
	// wait is one client. It returns only when the server or ctx has ended it, and says why.
	wait func(ctx context.Context, address string) error
}

// closeAfter makes the server close a connection whose wait has ended, so that each end is noticed.
const closeAfter = "Connection: close\r\n"

var longPoll = overHTTP("/v2/keys/idle?wait=true", closeAfter)

var kinds = []kind{
	{label: "v2 long poll", wait: longPoll},
	{label: "Wait on `/v2/settings`", wait: forSettings},
	{label: "Server-sent events", wait: overHTTP("/v2/keys/idle?wait=true", closeAfter+"Accept: text/event-stream\r\n")},
	{label: "Wait on `/v3/keys`", wait: overHTTP("/v3/keys/idle?wait=true", closeAfter)},
	{label: "gRPC connection with a watch", wait: overGRPC(watch)},
	{label: "Idle gRPC connection", wait: overGRPC(idle)},
	{label: "Idle HTTP connection", wait: overHTTP("/v2/keys/", "")},
	{label: "At a gateway: v2 long poll", atGateway: true, wait: longPoll},
	{label: "At a gateway: gRPC connection with a watch", atGateway: true, wait: overGRPC(watch)},
}

// overHTTP returns a client that sends one request, and reads until the connection is closed.
func overHTTP(path, headers string) func(context.Context, string) error {
	return func(ctx context.Context, address string) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: %s\r\n%s\r\n", path, address, headers)
		response, err := io.ReadAll(conn)
		return errors.Join(err, fmt.Errorf("the response is %q", response))
	}
}

// forSettings reads the settings, and then waits until they differ from what it has read.
func forSettings(ctx context.Context, address string) error {
	const path = "/v2/settings/"
	response, err := http.Get("http://" + address + path)
	if err != nil {
		return err
	}
	var settings struct{ View string }
	err = json.NewDecoder(response.Body).Decode(&settings)
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return err
	}
	return overHTTP(path+"?wait=true&timeout=300&view="+url.QueryEscape(settings.View), closeAfter)(ctx, address)
}

func overGRPC(use func(context.Context, *grpc.ClientConn) error) func(context.Context, string) error {
	return func(ctx context.Context, address string) error {
		conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return err
		}
		defer conn.Close()
		return use(ctx, conn)
	}
}

func watch(ctx context.Context, conn *grpc.ClientConn) error {
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return err
	}
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("idle")}}
	err = stream.Send(&pb.WatchRequest{RequestUnion: create})
	for err == nil {
		_, err = stream.Recv()
	}
	return err
}

func idle(ctx context.Context, conn *grpc.ClientConn) error {
	if _, err := pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte("idle"), Serializable: true}); err != nil {
		return err
	}
	conn.WaitForStateChange(ctx, connectivity.Ready)
	return errors.New("the connection is closed")
}
