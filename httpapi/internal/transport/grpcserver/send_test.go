package grpcserver

import (
	"context"
	"testing"
	"testing/synctest"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
)

// overtaken stands in for grpc-go in a race that a test cannot arrange. It accepts a message just as the stream ends.
type overtaken struct {
	grpc.ServerStream
	end      func()
	accepted []mem.BufferSlice
}

func (o *overtaken) SendMsg(m any) error { return o.accept(m.(*Message).Data) }

func (o *overtaken) accept(data mem.BufferSlice) error {
	data.Ref()
	o.accepted = append(o.accepted, data)
	o.end()
	<-o.Context().Done()
	return nil
}

type overtakenWire struct {
	wire
	stream *overtaken
}

func (w overtakenWire) Write(_ []byte, data mem.BufferSlice, _ *struct{}) error {
	return w.stream.accept(data)
}

func TestResponseThatAResetOvertakes(t *testing.T) {
	const size = 512 << 10
	whole := func(c *Call) error { return c.SendMsg(&Message{Data: mem.BufferSlice{make(mem.SliceBuffer, size)}}) }
	part := func(c *Call) error {
		return c.encodePart(nil, &mvccpb.KeyValue{Value: make([]byte, size-100)})
	}
	for name, test := range map[string]struct {
		method  string
		send    func(*Call) error
		aborted bool
		counted int64 // until grpc-go returns the buffer, if it ever does
	}{
		"an event":        {method: pb.Watch_Watch_FullMethodName, send: whole},
		"a response":      {method: pb.KV_Range_FullMethodName, send: whole},
		"a part":          {method: pb.KV_Range_FullMethodName, send: part},
		"an aborted call": {method: pb.Watch_Watch_FullMethodName, send: whole, aborted: true, counted: size},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				stream := &overtaken{end: cancel}
				s := &pacedServer{t: t}
				s.Server = newTestServer(t, func(c *Call) error {
					if test.aborted {
						stream.end = func() { c.Abort(errNotRead) }
					}
					stream.ServerStream, c.ServerStream = c.ServerStream, stream
					c.wire = overtakenWire{c.wire, stream}
					return test.send(c)
				})
				if _, err := s.dial(0).NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, test.method); err != nil {
					t.Fatal(err)
				}
				s.expectEmptyWindow()
				unsent := &s.open()[0].unsent
				if got := unsent.bytes.Load(); got != test.counted || len(stream.accepted) == 0 {
					t.Errorf("%d bytes are counted for %d messages, want %d", got, len(stream.accepted), test.counted)
				}
				for _, data := range stream.accepted {
					data.Free()
				}
				if got, used := unsent.bytes.Load(), s.config.Memory.Used(); got != 0 || used != 0 {
					t.Errorf("in the end, the connection counts %d bytes, and the budget %d", got, used)
				}
			})
		})
	}
}
