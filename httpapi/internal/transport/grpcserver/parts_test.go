package grpcserver

import (
	"bytes"
	"context"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
)

// dialSlowly returns a client of s behind a link that brings it 60 kB/s.
func dialSlowly(t *testing.T, s *Server) *grpc.ClientConn {
	client, near := net.Pipe()
	far, server := net.Pipe()
	var link sync.WaitGroup
	carry := func(to, from net.Conn, perByte time.Duration) {
		queue := make(chan []byte, 16)
		link.Go(func() {
			defer close(queue)
			for b := make([]byte, 8<<10); ; {
				n, err := from.Read(b)
				if err != nil {
					return
				}
				queue <- bytes.Clone(b[:n])
			}
		})
		link.Go(func() {
			defer to.Close()
			for b := range queue {
				<-time.After(time.Duration(len(b)) * perByte)
				_, _ = to.Write(b) // the queue is emptied in any case
			}
		})
	}
	carry(near, far, time.Second/60_000)
	carry(far, near, 0)
	go s.Take(server, nil)
	c, err := grpc.NewClient("passthrough:a", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithStaticStreamWindowSize(64<<10), grpc.WithDefaultCallOptions(grpc.ForceCodecV2(Codec{})),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return client, nil }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(); link.Wait() })
	return c
}

// Of many responses on a slow connection, only the one that is not read is ended.
func TestStreamsWaitTheirTurn(t *testing.T) {
	const streams, size = 40, 512 << 10
	for name, md := range map[string]metadata.MD{"direct": nil, "through the relay": metadata.Pairs("x-forwarded-for", "192.0.2.1")} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				failed := make(chan error, streams+1)
				c := dialSlowly(t, newTestServer(t, func(c *Call) error {
					_, err := c.Relay(bytes.NewReader(make([]byte, size)), size)
					if err != nil {
						failed <- err
					}
					return err
				}))
				ctx := metadata.NewOutgoingContext(t.Context(), md)
				if _, err := c.NewStream(ctx, &grpc.StreamDesc{}, pb.KV_Range_FullMethodName); err != nil {
					t.Fatal(err)
				}
				var readers sync.WaitGroup
				for range streams {
					readers.Go(func() {
						if err := c.Invoke(ctx, pb.KV_Range_FullMethodName, &Message{}, &Message{}); err != nil {
							t.Error(err)
						}
					})
				}
				readers.Wait()
				if len(failed) != 1 {
					t.Errorf("%d calls were ended, want the one that is not read", len(failed))
				}
			})
		})
	}
}
