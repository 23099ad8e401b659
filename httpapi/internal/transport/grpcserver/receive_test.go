package grpcserver

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/mem"
)

// countingConn counts the bytes that are read from it.
type countingConn struct {
	net.Conn
	read atomic.Int64
}

func (c *countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.read.Add(int64(n))
	return n, err
}

// A request that waits for memory stays with its client, apart from one window.
func TestRequestIsNotReadWithoutMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(t, func(c *Call) error { return c.RecvMsg(&Message{}) })
		all := s.config.Memory.Share()
		defer all.Close()
		if !all.Take(int(s.config.Memory.Limit())) {
			t.Fatal("the budget is not free")
		}
		near, far := net.Pipe()
		server := &countingConn{Conn: far}
		go s.Take(server, nil)
		c, err := grpc.NewClient("passthrough:a", grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return near, nil }))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		stream, err := c.NewStream(t.Context(), &grpc.StreamDesc{}, pb.KV_Put_FullMethodName, grpc.ForceCodecV2(Codec{}))
		if err == nil {
			err = stream.SendMsg(&Message{mem.BufferSlice{make(mem.SliceBuffer, 1<<20)}})
		}
		synctest.Wait()
		if read := server.read.Load(); err != nil || read < streamWindow/2 || read > 2*streamWindow {
			t.Errorf("the server has read %d bytes: %v", read, err)
		}
	})
}
