package main

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// dialGRPC opens n connections, one after the other like dialHTTP. They are closed when ctx ends. If the server rejects
// a connection, the error appears in its first call.
func dialGRPC(ctx context.Context, server *procs.Member, n int, options ...grpc.DialOption) ([]*grpc.ClientConn, error) {
	options = append(options, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy(), grpc.WithUnaryInterceptor(markRefusals))
	conns := make([]*grpc.ClientConn, n)
	for i := range conns {
		conn, err := grpc.NewClient("passthrough:///"+procs.Address(server.Client), options...)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		conn.Connect()
		conn.WaitForStateChange(ctx, connectivity.Connecting)
		if ctx.Err() != nil {
			return nil, fmt.Errorf("connection %d: %w", i+1, ctx.Err())
		}
		conns[i] = conn
	}
	return conns, nil
}

func markRefusals(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	var trailer metadata.MD
	err := invoke(ctx, method, request, reply, conn, append(options, grpc.Trailer(&trailer))...)
	return markRefusal(err, len(trailer) > 0) // only the server's own status comes with a trailer
}

// markRefusal returns a refusedError if err is one. grpc-go reports a broken connection as Unavailable too, so the
// caller must tell where err comes from.
func markRefusal(err error, fromServer bool) error {
	code := status.Code(err)
	overloaded := code == codes.Unavailable || code == codes.ResourceExhausted
	if overloaded && fromServer {
		return refusedError{err}
	}
	return err
}

// invokeRaw sends a request that is already encoded, and returns the size of the response. Calls can share the parts
// of their requests. With the usual codec, each large message of a crowd would take a pooled buffer of 1 MiB.
func invokeRaw(ctx context.Context, conn *grpc.ClientConn, method string, parts ...mem.Buffer) (size int, _ error) {
	err := conn.Invoke(ctx, method, mem.BufferSlice(parts), &size, grpc.ForceCodecV2(rawCodec{}))
	return size, err
}

// rawCodec is the codec of invokeRaw.
type rawCodec struct{}

func (rawCodec) Name() string { return "proto" }

func (rawCodec) Marshal(request any) (mem.BufferSlice, error) { return request.(mem.BufferSlice), nil }

func (rawCodec) Unmarshal(response mem.BufferSlice, size any) error {
	*size.(*int) = response.Len()
	return nil
}

// bytesField encodes a field of a protocol buffer. A message is its fields, one after the other.
func bytesField(number protowire.Number, value []byte) mem.Buffer {
	tag := protowire.AppendTag(nil, number, protowire.BytesType)
	return mem.SliceBuffer(protowire.AppendBytes(tag, value))
}

// The numbers of the fields in PutRequest. RangeRequest has the same keyField.
const (
	keyField   = 1
	valueField = 2
)
